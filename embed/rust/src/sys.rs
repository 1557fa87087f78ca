//! The declarations of `<slipstream/slipstream.h>`, whose comments say what each function promises.
// scripts/generate-rust writes this file. Do not edit it.
#![allow(non_camel_case_types, missing_docs, missing_debug_implementations)]

use std::ffi::{c_char, c_int, c_void};

pub const SLIPSTREAM_READ_UNCOMMITTED: u32 = 512;

pub type slipstream_code = i32;

pub const SLIPSTREAM_OK: i32 = 0;
pub const SLIPSTREAM_INVALID_ARGUMENT: i32 = 1;
pub const SLIPSTREAM_UNAVAILABLE: i32 = 2;
pub const SLIPSTREAM_REFUSED: i32 = 3;
pub const SLIPSTREAM_NOT_FOUND: i32 = 4;
pub const SLIPSTREAM_NOT_LEADER: i32 = 5;
pub const SLIPSTREAM_STALE: i32 = 6;
pub const SLIPSTREAM_NOT_ENOUGH_REPLICAS: i32 = 7;
pub const SLIPSTREAM_OUT_OF_RANGE: i32 = 8;
pub const SLIPSTREAM_TIMEOUT: i32 = 9;
pub const SLIPSTREAM_CLOSED: i32 = 10;
pub const SLIPSTREAM_FAILED: i32 = 11;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_error {
    pub code: slipstream_code,
    pub kafka_error: i32,
    pub message: [c_char; 1016],
}
plain!(slipstream_error);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_partition {
    pub topic: [c_char; 252],
    pub index: i32,
}
plain!(slipstream_partition);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_bytes {
    pub data: *const c_void,
    pub length: usize,
}
plain!(slipstream_bytes);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_aborted_range {
    pub producer_id: i64,
    pub first_offset: i64,
}
plain!(slipstream_aborted_range);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_batches {
    pub size: u32,
    pub aborted_count: u32,
    pub bytes: *const u8,
    pub length: usize,
    pub next_offset: i64,
    pub offset: i64,
    pub aborted: *const slipstream_aborted_range,
}
plain!(slipstream_batches, size);

#[repr(C)]
pub struct slipstream_cluster {
    _opaque: [u8; 0],
}

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_cluster_options {
    pub size: u32,
    pub session_timeout_ms: i32,
    pub cluster_id: *const c_char,
    pub topic_defaults: *const slipstream_setting,
    pub topic_default_count: usize,
    pub piece_bytes_max: usize,
}
plain!(slipstream_cluster_options, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_piece {
    pub size: u32,
    pub reserved: u32,
    pub number: i64,
    pub keep_from: i64,
    pub bytes: slipstream_bytes,
}
plain!(slipstream_piece, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_piece_list {
    pub count: usize,
    pub items: *const *const slipstream_piece,
}
plain!(slipstream_piece_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_reply {
    pub size: u32,
    pub broker_id: i32,
    pub peer: u64,
    pub bytes: slipstream_bytes,
}
plain!(slipstream_reply, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_reply_list {
    pub count: usize,
    pub items: *const *const slipstream_reply,
}
plain!(slipstream_reply_list);

pub const SLIPSTREAM_VALIDATE_ONLY: u32 = 1;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_new_topic {
    pub size: u32,
    pub flags: u32,
    pub name: *const c_char,
    pub partitions: i32,
    pub replication_factor: i32,
    pub settings: *const slipstream_setting,
    pub setting_count: usize,
    pub replicas: *const slipstream_ids,
    pub replicas_count: usize,
}
plain!(slipstream_new_topic, size);

pub const SLIPSTREAM_ELECT_PREFERRED: i32 = 0;
pub const SLIPSTREAM_ELECT_UNCLEAN: i32 = 1;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_topic_from {
    pub topic: *const c_char,
    pub broker_id: i32,
}
plain!(slipstream_topic_from);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_adoption {
    pub size: u32,
    pub flags: u32,
    pub brokers: *const i32,
    pub broker_count: usize,
    pub topics_from: *const slipstream_topic_from,
    pub topics_from_count: usize,
}
plain!(slipstream_adoption, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_adopted {
    pub size: u32,
    pub most_complete: i32,
    pub log_end: i64,
    pub partition: slipstream_partition,
    pub topic_id: [u8; 16],
    pub replicas: slipstream_ids,
    pub set_aside: slipstream_ids,
}
plain!(slipstream_adopted, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_adopted_list {
    pub count: usize,
    pub items: *const *const slipstream_adopted,
}
plain!(slipstream_adopted_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_appended {
    pub size: u32,
    pub invalid_record_count: u32,
    pub invalid_records: *const i32,
    pub offset: i64,
    pub log_append_time: i64,
    pub log_start: i64,
}
plain!(slipstream_appended, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_fetched {
    pub size: u32,
    pub descriptor: i32,
    pub position: i64,
    pub batches: *const u8,
    pub length: usize,
    pub next_offset: i64,
    pub log_start: i64,
    pub high_watermark: i64,
    pub last_stable_offset: i64,
    pub aborted: *const slipstream_aborted_range,
    pub aborted_count: u32,
    pub diverging_epoch: i32,
    pub diverging_end_offset: i64,
    pub knows_end: i32,
    pub reserved: u32,
    pub offset: i64,
}
plain!(slipstream_fetched, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_transaction_check {
    pub size: u32,
    pub add: i32,
    pub id: u64,
    pub partition: slipstream_partition,
    pub transactional_id: *const c_char,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub reserved: u32,
}
plain!(slipstream_transaction_check, size);

pub const SLIPSTREAM_INFO: i32 = 0;
pub const SLIPSTREAM_WARNING: i32 = 1;
pub const SLIPSTREAM_ERROR: i32 = 2;

pub const SLIPSTREAM_ABOUT_OTHER: i32 = 0;
pub const SLIPSTREAM_ABOUT_LEADER: i32 = 1;
pub const SLIPSTREAM_ABOUT_PARTITION: i32 = 2;
pub const SLIPSTREAM_ABOUT_GAP: i32 = 3;
pub const SLIPSTREAM_ABOUT_TRUNCATION: i32 = 4;
pub const SLIPSTREAM_ABOUT_LOG_DIR: i32 = 5;
pub const SLIPSTREAM_ABOUT_MOVE: i32 = 6;
pub const SLIPSTREAM_ABOUT_END: i32 = 7;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_offsets {
    pub from: i64,
    pub to: i64,
}
plain!(slipstream_offsets);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_notice {
    pub size: u32,
    pub severity: i32,
    pub about: i32,
    pub leader: i32,
    pub offsets: *const slipstream_offsets,
    pub trouble: *const c_char,
}
plain!(slipstream_notice, size);

pub const SLIPSTREAM_STEP_RECORDS: i32 = 0;
pub const SLIPSTREAM_STEP_TRUNCATION: i32 = 1;
pub const SLIPSTREAM_STEP_GAP: i32 = 2;
pub const SLIPSTREAM_STEP_NEW_TOPIC: i32 = 3;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_delivery {
    pub size: u32,
    pub step: i32,
    pub partition: slipstream_partition,
    pub batches: *const u8,
    pub length: usize,
    pub next_offset: i64,
    pub high_watermark: i64,
    pub position: *const c_char,
    pub memory_bytes: usize,
}
plain!(slipstream_delivery, size);

pub const SLIPSTREAM_EVENT_NOTICE: i32 = 1;
pub const SLIPSTREAM_EVENT_APPENDED: i32 = 2;
pub const SLIPSTREAM_EVENT_FETCHED: i32 = 3;
pub const SLIPSTREAM_EVENT_MARKER_WRITTEN: i32 = 4;
pub const SLIPSTREAM_EVENT_ISR_CHANGE: i32 = 5;
pub const SLIPSTREAM_EVENT_TRANSACTION_CHECK: i32 = 6;
pub const SLIPSTREAM_EVENT_READABLE: i32 = 7;
pub const SLIPSTREAM_EVENT_DELIVERY: i32 = 8;
pub const SLIPSTREAM_EVENT_DONE: i32 = 9;
pub const SLIPSTREAM_EVENT_REPORT: i32 = 10;
pub const SLIPSTREAM_EVENT_CHANGE: i32 = 11;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_event {
    pub size: u32,
    pub kind: i32,
    pub tag: u64,
    pub code: slipstream_code,
    pub kafka_error: i32,
    pub message: *const c_char,
    pub partitions: *const slipstream_partition,
    pub partition_count: usize,
    pub notice: *const slipstream_notice,
    pub appended: *const slipstream_appended,
    pub fetched: *const slipstream_fetched,
    pub isr_change: *const slipstream_isr_change,
    pub check: *const slipstream_transaction_check,
    pub delivery: *const slipstream_delivery,
    pub results: *const slipstream_error,
    pub result_count: usize,
    pub replica_list: *const slipstream_replica_list,
    pub stored_list: *const slipstream_stored_list,
    pub counters: *const slipstream_counters,
    pub listed: *const slipstream_listed_offset,
    pub producer_list: *const slipstream_producer_list,
    pub batches: *const slipstream_batches,
    pub progress_list: *const slipstream_progress_list,
    pub source: *const slipstream_source,
    pub report: *const u8,
    pub report_length: usize,
    pub states: *const *const slipstream_state,
    pub state_count: usize,
    pub page: *const slipstream_page,
}
plain!(slipstream_event, size);

#[repr(C)]
pub struct slipstream_follower {
    _opaque: [u8; 0],
}

pub const SLIPSTREAM_DELIVER: u32 = 1;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_follower_options {
    pub size: u32,
    pub flags: u32,
    pub bootstrap_servers: *const c_char,
    pub topics: *const c_char,
    pub partitions: *const c_char,
    pub log_dirs: *const c_char,
    pub properties: *const c_char,
    pub accept_keys: *const c_char,
    pub positions: *const c_char,
    pub buffer_bytes: u64,
}
plain!(slipstream_follower_options, size);

pub const SLIPSTREAM_FETCHING: i32 = 0;
pub const SLIPSTREAM_THROTTLED: i32 = 1;
pub const SLIPSTREAM_DELAYED: i32 = 2;
pub const SLIPSTREAM_AWAITING_LEADER: i32 = 3;
pub const SLIPSTREAM_OFFLINE: i32 = 4;
pub const SLIPSTREAM_FAILING: i32 = 5;
pub const SLIPSTREAM_STOPPED_BY_GAP: i32 = 6;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_progress {
    pub size: u32,
    pub state: i32,
    pub partition: slipstream_partition,
    pub leader: i32,
    pub keys_in_doubt: i32,
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: i64,
    pub lag: i64,
    pub trouble: *const c_char,
}
plain!(slipstream_progress, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_progress_list {
    pub count: usize,
    pub items: *const *const slipstream_progress,
}
plain!(slipstream_progress_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_source_topic {
    pub size: u32,
    pub partitions: i32,
    pub name: *const c_char,
    pub topic_id: [u8; 16],
    pub properties: *const c_char,
}
plain!(slipstream_source_topic, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_group_offset {
    pub size: u32,
    pub metadata_length: u32,
    pub group: *const c_char,
    pub metadata: *const c_char,
    pub partition: slipstream_partition,
    pub offset: i64,
}
plain!(slipstream_group_offset, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_source {
    pub size: u32,
    pub reserved: u32,
    pub cluster_id: *const c_char,
    pub topics: *const *const slipstream_source_topic,
    pub topic_count: usize,
    pub offsets: *const *const slipstream_group_offset,
    pub offset_count: usize,
}
plain!(slipstream_source, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_member_options {
    pub size: u32,
    pub heartbeat_interval_ms: i32,
    pub client_address: *const c_char,
    pub rack: *const c_char,
}
plain!(slipstream_member_options, size);

pub const SLIPSTREAM_PHASE_JOINING: i32 = 0;
pub const SLIPSTREAM_PHASE_ACTIVE: i32 = 1;
pub const SLIPSTREAM_PHASE_LEAVING: i32 = 2;
pub const SLIPSTREAM_PHASE_LEFT: i32 = 3;
pub const SLIPSTREAM_PHASE_REFUSED: i32 = 4;
pub const SLIPSTREAM_PHASE_REPLACED: i32 = 5;

#[repr(C)]
pub struct slipstream_node {
    _opaque: [u8; 0],
}

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_tls {
    pub ca: *const c_char,
    pub certificate: *const c_char,
    pub key: *const c_char,
}
plain!(slipstream_tls);

pub const SLIPSTREAM_WITH_NOTICES: u32 = 2;
pub const SLIPSTREAM_WITH_REPLICAS: u32 = 4;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_node_options {
    pub size: u32,
    pub flags: u32,
    pub id: i32,
    pub session_timeout_ms: i32,
    pub directory: *const c_char,
    pub listen: *const c_char,
    pub tls: slipstream_tls,
    pub etcd: *const c_char,
    pub etcd_tls: slipstream_tls,
    pub etcd_user: *const c_char,
    pub etcd_password: *const c_char,
    pub controller: *const c_char,
    pub cluster_id: *const c_char,
    pub properties: *const c_char,
    pub client_address: *const c_char,
    pub rack: *const c_char,
    pub cache_bytes: usize,
}
plain!(slipstream_node_options, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_page {
    pub size: u32,
    pub has_more: i32,
    pub entries: *const slipstream_entry,
    pub count: usize,
}
plain!(slipstream_page, size);

#[repr(C)]
pub struct slipstream_transaction {
    _opaque: [u8; 0],
}

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_health {
    pub size: u32,
    pub is_ready: i32,
    pub may_restart: i32,
    pub controller: i32,
    pub essential_node: i32,
    pub problem_count: u32,
    pub problems: *const *const c_char,
}
plain!(slipstream_health, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_header {
    pub key: slipstream_bytes,
    pub value: slipstream_bytes,
}
plain!(slipstream_header);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_record {
    pub size: u32,
    pub header_count: u32,
    pub headers: *const slipstream_header,
    pub offset: i64,
    pub timestamp: i64,
    pub key: slipstream_bytes,
    pub value: slipstream_bytes,
}
plain!(slipstream_record, size);

pub const SLIPSTREAM_TRANSACTIONAL: u32 = 1;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_batch_producer {
    pub size: u32,
    pub flags: u32,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub first_sequence: i32,
}
plain!(slipstream_batch_producer, size);

#[repr(C)]
pub struct slipstream_reader {
    _opaque: [u8; 0],
}

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_records {
    pub size: u32,
    pub count: u32,
    pub items: *const *const slipstream_record,
    pub bytes: *const u8,
    pub length: usize,
}
plain!(slipstream_records, size);

#[repr(C)]
pub struct slipstream_replicas {
    _opaque: [u8; 0],
}

pub const SLIPSTREAM_WITH_TRANSACTIONS: u32 = 1;
pub const SLIPSTREAM_WITH_READABLE: u32 = 2;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_replicas_options {
    pub size: u32,
    pub flags: u32,
    pub broker_id: i32,
    pub leader_threads: i32,
    pub cluster_id: *const c_char,
    pub log_dirs: *const c_char,
    pub listen: *const c_char,
    pub properties: *const c_char,
    pub reserved: u64,
}
plain!(slipstream_replicas_options, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_partition_list {
    pub count: usize,
    pub items: *const *const slipstream_partition,
}
plain!(slipstream_partition_list);

pub const SLIPSTREAM_CHECK_LEADER_EPOCH: u32 = 1;
pub const SLIPSTREAM_ACKS_LEADER: u32 = 2;
pub const SLIPSTREAM_FLUSH: u32 = 4;
pub const SLIPSTREAM_BORROW: u32 = 8;
pub const SLIPSTREAM_CHECK_LAST_EPOCH: u32 = 32;
pub const SLIPSTREAM_LEADER_ONLY: u32 = 64;
pub const SLIPSTREAM_AS_REGION: u32 = 128;
pub const SLIPSTREAM_COMMIT: u32 = 256;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_append_request {
    pub size: u32,
    pub flags: u32,
    pub tag: u64,
    pub partition: slipstream_partition,
    pub leader_epoch: i32,
    pub timeout_ms: i32,
    pub version: i32,
    pub reserved: u32,
    pub topic_id: [u8; 16],
}
plain!(slipstream_append_request, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_append_batch {
    pub bytes: *const c_void,
    pub length: usize,
    pub transactional_id: *const c_char,
}
plain!(slipstream_append_batch);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_marker_request {
    pub size: u32,
    pub flags: u32,
    pub tag: u64,
    pub partition: slipstream_partition,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub coordinator_epoch: i32,
    pub transaction_version: i32,
    pub reserved: u32,
}
plain!(slipstream_marker_request, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_read_request {
    pub size: u32,
    pub flags: u32,
    pub tag: u64,
    pub partition: slipstream_partition,
    pub offset: i64,
    pub bytes_min: u32,
    pub bytes_max: u32,
    pub wait_ms: i32,
    pub leader_epoch: i32,
    pub last_fetched_epoch: i32,
    pub reserved: u32,
    pub topic_id: [u8; 16],
}
plain!(slipstream_read_request, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_read_limits {
    pub size: u32,
    pub bytes_min: u32,
    pub bytes_max: u32,
    pub wait_ms: i32,
}
plain!(slipstream_read_limits, size);

pub const SLIPSTREAM_LATEST: i64 = -1;
pub const SLIPSTREAM_EARLIEST: i64 = -2;
pub const SLIPSTREAM_MAX_TIMESTAMP: i64 = -3;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_offset_request {
    pub size: u32,
    pub flags: u32,
    pub partition: slipstream_partition,
    pub timestamp: i64,
    pub leader_epoch: i32,
    pub reserved: u32,
    pub topic_id: [u8; 16],
}
plain!(slipstream_offset_request, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_listed_offset {
    pub size: u32,
    pub leader_epoch: i32,
    pub offset: i64,
    pub timestamp: i64,
}
plain!(slipstream_listed_offset, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_producer {
    pub size: u32,
    pub producer_epoch: i32,
    pub last_sequence: i32,
    pub coordinator_epoch: i32,
    pub producer_id: i64,
    pub last_timestamp: i64,
    pub transaction_start: i64,
}
plain!(slipstream_producer, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_producer_list {
    pub count: usize,
    pub items: *const *const slipstream_producer,
}
plain!(slipstream_producer_list);

pub const SLIPSTREAM_REPLICAS_MAX: usize = 32;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_ids {
    pub count: u32,
    pub ids: [i32; SLIPSTREAM_REPLICAS_MAX],
}
plain!(slipstream_ids);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_state {
    pub size: u32,
    pub partition: slipstream_partition,
    pub topic_id: [u8; 16],
    pub leader: i32,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub replicas: slipstream_ids,
    pub isr: slipstream_ids,
    pub min_isr: i32,
    pub eligible: slipstream_ids,
    pub last_eligible: slipstream_ids,
    pub earlier_replicas: i32,
}
plain!(slipstream_state, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_isr_change {
    pub size: u32,
    pub partition: slipstream_partition,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub isr: slipstream_ids,
    pub broker_epochs: [i64; SLIPSTREAM_REPLICAS_MAX],
    pub topic_id: [u8; 16],
}
plain!(slipstream_isr_change, size);

pub const SLIPSTREAM_ROLE_NONE: i32 = 0;
pub const SLIPSTREAM_ROLE_LEADER: i32 = 1;
pub const SLIPSTREAM_ROLE_FOLLOWER: i32 = 2;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_replica {
    pub size: u32,
    pub role: i32,
    pub state: *const slipstream_state,
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: i64,
    pub follower_ends: [i64; SLIPSTREAM_REPLICAS_MAX],
    pub trouble: *const c_char,
}
plain!(slipstream_replica, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_replica_list {
    pub count: usize,
    pub items: *const *const slipstream_replica,
}
plain!(slipstream_replica_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_epoch_start {
    pub leader_epoch: i64,
    pub offset: i64,
}
plain!(slipstream_epoch_start);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_stored {
    pub size: u32,
    pub broker_id: i32,
    pub partition: slipstream_partition,
    pub topic_id: [u8; 16],
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: i64,
    pub bytes: u64,
    pub log_dir: *const c_char,
    pub epoch_starts: *const slipstream_epoch_start,
    pub epoch_start_count: u32,
    pub leader_epoch: i32,
}
plain!(slipstream_stored, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_stored_list {
    pub count: usize,
    pub items: *const *const slipstream_stored,
}
plain!(slipstream_stored_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_counters {
    pub size: u32,
    pub reserved: u32,
    pub appends: u64,
    pub appended_bytes: u64,
    pub failed_appends: u64,
    pub reads: u64,
    pub read_bytes: u64,
    pub failed_reads: u64,
    pub replication_bytes_in: u64,
    pub replication_bytes_out: u64,
    pub isr_shrinks: u64,
    pub isr_expansions: u64,
    pub leaders: u64,
    pub followers: u64,
    pub under_replicated: u64,
    pub under_min_isr: u64,
    pub failed_replicas: u64,
    pub follower_lag_max: u64,
    pub waiting_appends: u64,
    pub waiting_reads: u64,
    pub controller_outages: u64,
    pub without_controller: u64,
}
plain!(slipstream_counters, size);

#[repr(C)]
pub struct slipstream_table {
    _opaque: [u8; 0],
}

pub const SLIPSTREAM_ON_ROCKSDB: u32 = 1;

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_table_options {
    pub size: u32,
    pub flags: u32,
    pub partition: slipstream_partition,
    pub directory: *const c_char,
    pub cache_bytes: usize,
}
plain!(slipstream_table_options, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_key_range {
    pub size: u32,
    pub limit: u32,
    pub prefix: slipstream_bytes,
    pub start: slipstream_bytes,
}
plain!(slipstream_key_range, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_entry {
    pub key: slipstream_bytes,
    pub value: slipstream_bytes,
}
plain!(slipstream_entry);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_entry_list {
    pub count: usize,
    pub items: *const *const slipstream_entry,
}
plain!(slipstream_entry_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_table_progress {
    pub size: u32,
    pub code: slipstream_code,
    pub next_offset: i64,
    pub records: u64,
    pub rebuilds: u64,
}
plain!(slipstream_table_progress, size);

pub const SLIPSTREAM_MESSAGE_BYTES_MAX: usize = 268435456;

#[repr(C)]
pub struct slipstream_view {
    _opaque: [u8; 0],
}

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_setting {
    pub name: *const c_char,
    pub value: *const c_char,
}
plain!(slipstream_setting);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_text_list {
    pub count: usize,
    pub items: *const *const c_char,
}
plain!(slipstream_text_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_broker {
    pub size: u32,
    pub id: i32,
    pub epoch: i64,
    pub address: *const c_char,
    pub client_address: *const c_char,
    pub rack: *const c_char,
    pub is_alive: i32,
    pub is_leaving: i32,
}
plain!(slipstream_broker, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_broker_list {
    pub count: usize,
    pub items: *const *const slipstream_broker,
}
plain!(slipstream_broker_list);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_partition_info {
    pub size: u32,
    pub offline: slipstream_ids,
    pub adding: slipstream_ids,
    pub removing: slipstream_ids,
    pub state: *const slipstream_state,
    pub unfit: slipstream_ids,
}
plain!(slipstream_partition_info, size);

#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct slipstream_topic {
    pub size: u32,
    pub reserved: u32,
    pub name: *const c_char,
    pub id: [u8; 16],
    pub settings: *const slipstream_setting,
    pub setting_count: usize,
    pub effective_settings: *const slipstream_setting,
    pub effective_setting_count: usize,
    pub partitions: *const *const slipstream_partition_info,
    pub partition_count: usize,
}
plain!(slipstream_topic, size);

unsafe extern "C" {
    pub fn slipstream_version() -> *const c_char;
    pub fn slipstream_free(allocated: *mut c_void);
    pub fn slipstream_cluster_load(options: *const slipstream_cluster_options, pieces: *const slipstream_bytes, piece_count: usize, cluster: *mut *mut slipstream_cluster, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_free(cluster: *mut slipstream_cluster);
    pub fn slipstream_cluster_view(cluster: *mut slipstream_cluster, view: *mut *const slipstream_view, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_on_report(cluster: *mut slipstream_cluster, peer: u64, report: *const c_void, length: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_on_port_refuses(cluster: *mut slipstream_cluster, broker_id: i32, was_open: bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_take_change(cluster: *mut slipstream_cluster, now_ms: i64, list: *mut *mut slipstream_piece_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_on_stored(cluster: *mut slipstream_cluster, now_ms: i64, list: *mut *mut slipstream_reply_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_take_notices(cluster: *mut slipstream_cluster, list: *mut *mut slipstream_text_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_is_applied(cluster: *mut slipstream_cluster, version: i64, is_applied: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_create_topic(cluster: *mut slipstream_cluster, topic: *const slipstream_new_topic, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_alter_topic(cluster: *mut slipstream_cluster, topic: *const c_char, settings: *const slipstream_setting, setting_count: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_widen_topic(cluster: *mut slipstream_cluster, topic: *const c_char, partitions: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_delete_topic(cluster: *mut slipstream_cluster, topic: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_reassign(cluster: *mut slipstream_cluster, partition: *const slipstream_partition, replicas: *const slipstream_ids, throttle: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_elect(cluster: *mut slipstream_cluster, partition: *const slipstream_partition, election: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_cluster_adopt(cluster: *mut slipstream_cluster, adoption: *const slipstream_adoption, list: *mut *mut slipstream_adopted_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_create(state: *mut slipstream_state, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_create_from_copy(state: *mut slipstream_state, copy: *const slipstream_stored, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_set_min_isr(state: *mut slipstream_state, min_isr: i32, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_spread_replicas(brokers: *const i32, broker_count: usize, partitions: i32, factor: i32, replicas: *mut slipstream_ids, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_spread_replicas_after(brokers: *const i32, broker_count: usize, partitions: i32, factor: i32, placed: usize, replicas: *mut slipstream_ids, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_accept_isr(state: *mut slipstream_state, change: *const slipstream_isr_change, alive: *const i32, alive_epochs: *const i64, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_broker_died(state: *mut slipstream_state, broker: i32, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_broker_started(state: *mut slipstream_state, broker: i32, stopped_cleanly: bool, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_cannot_write(state: *mut slipstream_state, broker: i32, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_needs_logs(state: *const slipstream_state, needs_logs: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_elect_most_complete(state: *mut slipstream_state, logs: *const slipstream_stored, log_count: usize, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_elect_unclean(state: *mut slipstream_state, logs: *const slipstream_stored, log_count: usize, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_needs_leader_log(state: *const slipstream_state, needs_leader_log: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_elect_most_complete_after(state: *mut slipstream_state, leader_log: *const slipstream_stored, logs: *const slipstream_stored, log_count: usize, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_elect_unclean_after(state: *mut slipstream_state, leader_log: *const slipstream_stored, logs: *const slipstream_stored, log_count: usize, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_move_leader(state: *mut slipstream_state, broker: i32, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_controller_reassign_from(state: *mut slipstream_state, origin: *const slipstream_ids, replicas: *const slipstream_ids, alive: *const i32, alive_count: usize, changed: *mut bool, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_events_free(events: *const *mut slipstream_event, count: usize);
    pub fn slipstream_follower_start(options: *const slipstream_follower_options, follower: *mut *mut slipstream_follower, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_stop(follower: *mut slipstream_follower, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_close(follower: *mut slipstream_follower, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_free(follower: *mut slipstream_follower);
    pub fn slipstream_follower_poll(follower: *mut slipstream_follower, events: *mut *mut slipstream_event, capacity: usize, timeout_ms: i32, count: *mut usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_descriptor(follower: *mut slipstream_follower, descriptor: *mut c_int, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_wait_until_caught_up(follower: *mut slipstream_follower, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_read(follower: *mut slipstream_follower, partition: *const slipstream_partition, offset: i64, bytes_max: usize, batches: *mut *mut slipstream_batches, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_progress(follower: *mut slipstream_follower, list: *mut *mut slipstream_progress_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_describe_source(follower: *mut slipstream_follower, source: *mut *mut slipstream_source, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_open(replicas_options: *const slipstream_replicas_options, options: *const slipstream_member_options, member: *mut *mut slipstream_replicas, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_view(member: *mut slipstream_replicas, view: *mut *const slipstream_view, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_apply(member: *mut slipstream_replicas, reply: *const c_void, length: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_report_now(member: *mut slipstream_replicas, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_phase(member: *mut slipstream_replicas, phase: *mut i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_member_leave(member: *mut slipstream_replicas, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_open(options: *const slipstream_node_options, node: *mut *mut slipstream_node, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_move_to_etcd(options: *const slipstream_node_options, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_close(node: *mut slipstream_node, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_free(node: *mut slipstream_node);
    pub fn slipstream_node_poll(node: *mut slipstream_node, events: *mut *mut slipstream_event, capacity: usize, timeout_ms: i32, count: *mut usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_descriptor(node: *mut slipstream_node, descriptor: *mut c_int, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_create_log(node: *mut slipstream_node, name: *const c_char, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_create_table(node: *mut slipstream_node, name: *const c_char, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_append(node: *mut slipstream_node, partition: *const slipstream_partition, record: *const slipstream_record, timeout_ms: i32, offset: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_begin_append(node: *mut slipstream_node, tag: u64, partition: *const slipstream_partition, record: *const slipstream_record, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_read(node: *mut slipstream_node, partition: *const slipstream_partition, offset: i64, wait_ms: i32, timeout_ms: i32, batches: *mut *mut slipstream_batches, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_begin_read(node: *mut slipstream_node, tag: u64, partition: *const slipstream_partition, offset: i64, wait_ms: i32, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_get(node: *mut slipstream_node, table: *const slipstream_partition, key: *const c_char, key_length: usize, timeout_ms: i32, value: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_scan(node: *mut slipstream_node, table: *const slipstream_partition, range: *const slipstream_key_range, timeout_ms: i32, page: *mut *mut slipstream_page, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_begin_get(node: *mut slipstream_node, tag: u64, table: *const slipstream_partition, key: *const c_char, key_length: usize, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_begin_scan(node: *mut slipstream_node, tag: u64, table: *const slipstream_partition, range: *const slipstream_key_range, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_new(node: *mut slipstream_node, table: *const slipstream_partition, timeout_ms: i32, transaction: *mut *mut slipstream_transaction, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_get(transaction: *mut slipstream_transaction, key: *const c_char, key_length: usize, value: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_try_get(transaction: *mut slipstream_transaction, key: *const c_char, key_length: usize, is_known: *mut bool, value: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_begin_get(transaction: *mut slipstream_transaction, tag: u64, key: *const c_char, key_length: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_set(transaction: *mut slipstream_transaction, key: *const c_char, key_length: usize, value: *const c_char, value_length: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_drop_writes(transaction: *mut slipstream_transaction, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_commit(transaction: *mut slipstream_transaction, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_transaction_begin_commit(transaction: *mut slipstream_transaction, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_create_topic(node: *mut slipstream_node, topic: *const slipstream_new_topic, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_alter_topic(node: *mut slipstream_node, topic: *const c_char, settings: *const slipstream_setting, setting_count: usize, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_widen_topic(node: *mut slipstream_node, topic: *const c_char, partitions: i32, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_delete_topic(node: *mut slipstream_node, topic: *const c_char, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_reassign(node: *mut slipstream_node, partition: *const slipstream_partition, replicas: *const slipstream_ids, throttle: i64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_elect(node: *mut slipstream_node, partition: *const slipstream_partition, election: i32, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_adopt(node: *mut slipstream_node, adoption: *const slipstream_adoption, timeout_ms: i32, list: *mut *mut slipstream_adopted_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_replace(node: *mut slipstream_node, old_id: i32, new_id: i32, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_health(node: *mut slipstream_node, health: *mut *mut slipstream_health, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_metrics(node: *mut slipstream_node, text: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_view(node: *mut slipstream_node, view: *mut *const slipstream_view, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_node_replicas(node: *mut slipstream_node, replicas: *mut *mut slipstream_replicas, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_batch_make(records: *const slipstream_record, count: usize, batch: *mut *mut slipstream_batches, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_batch_make_for(producer: *const slipstream_batch_producer, records: *const slipstream_record, count: usize, batch: *mut *mut slipstream_batches, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_reader_of_event(event: *const slipstream_event, reader: *mut *mut slipstream_reader, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_reader_of_batches(batches: *const slipstream_batches, reader: *mut *mut slipstream_reader, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_reader_new_committed(batches: *const c_void, length: usize, from: i64, aborted: *const slipstream_aborted_range, aborted_count: usize, reader: *mut *mut slipstream_reader, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_reader_next(reader: *mut slipstream_reader, record: *mut *const slipstream_record, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_reader_next_records(reader: *mut slipstream_reader, records: *mut *const slipstream_records, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_open(options: *const slipstream_replicas_options, replicas: *mut *mut slipstream_replicas, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_adopt_copy(options: *const slipstream_replicas_options, source_cluster_id: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_close(replicas: *mut slipstream_replicas, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_free(replicas: *mut slipstream_replicas);
    pub fn slipstream_replicas_poll(replicas: *mut slipstream_replicas, events: *mut *mut slipstream_event, capacity: usize, timeout_ms: i32, count: *mut usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_descriptor(replicas: *mut slipstream_replicas, descriptor: *mut c_int, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_address(replicas: *mut slipstream_replicas, address: *mut *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_set_broker(replicas: *mut slipstream_replicas, broker_id: i32, address: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_clean_stop_epoch(replicas: *mut slipstream_replicas, epoch: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_set_own_epoch(replicas: *mut slipstream_replicas, epoch: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_set_broker_epoch(replicas: *mut slipstream_replicas, broker_id: i32, epoch: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_become(replicas: *mut slipstream_replicas, states: *const slipstream_state, count: usize, results: *mut slipstream_error, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_stop(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_delete(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_remove(replicas: *mut slipstream_replicas, state: *const slipstream_state, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_configure(replicas: *mut slipstream_replicas, topic: *const c_char, properties: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_configure_topic(replicas: *mut slipstream_replicas, topic: *const c_char, topic_id: *const u8, properties: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_set_quotas(replicas: *mut slipstream_replicas, leader: i64, follower: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_list(replicas: *mut slipstream_replicas, list: *mut *mut slipstream_replica_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_stored(replicas: *mut slipstream_replicas, list: *mut *mut slipstream_stored_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_unwritable(replicas: *mut slipstream_replicas, list: *mut *mut slipstream_partition_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_counters(replicas: *mut slipstream_replicas, counters: *mut slipstream_counters, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_append_records(replicas: *mut slipstream_replicas, requests: *const slipstream_append_request, records: *const slipstream_record, count: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_append(replicas: *mut slipstream_replicas, request: *const slipstream_append_request, batch: *const c_void, length: usize, transactional_id: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_append_all(replicas: *mut slipstream_replicas, requests: *const slipstream_append_request, batches: *const slipstream_append_batch, count: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_answer(replicas: *mut slipstream_replicas, check_id: u64, kafka_error: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_write_marker(replicas: *mut slipstream_replicas, request: *const slipstream_marker_request, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_read(replicas: *mut slipstream_replicas, request: *const slipstream_read_request, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_read_all(replicas: *mut slipstream_replicas, requests: *const slipstream_read_request, count: usize, limits: *const slipstream_read_limits, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_choose_readable(replicas: *mut slipstream_replicas, added: *const slipstream_partition, added_count: usize, removed: *const slipstream_partition, removed_count: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_list_offset(replicas: *mut slipstream_replicas, request: *const slipstream_offset_request, listed: *mut slipstream_listed_offset, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_find_offset(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, timestamp: i64, offset: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_find_epoch_end(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, epoch: i32, leader_epoch: i32, found_epoch: *mut i32, end_offset: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_delete_records(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, offset: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_delete_records_confirmed(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, offset: i64, timeout_ms: i32, low_watermark: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_producers(replicas: *mut slipstream_replicas, partition: *const slipstream_partition, list: *mut *mut slipstream_producer_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_open(replicas: *mut slipstream_replicas, options: *const slipstream_table_options, table: *mut *mut slipstream_table, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_close(table: *mut slipstream_table, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_free(table: *mut slipstream_table);
    pub fn slipstream_table_get(table: *mut slipstream_table, key: *const c_char, key_length: usize, timeout_ms: i32, value: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_scan(table: *mut slipstream_table, range: *const slipstream_key_range, timeout_ms: i32, entries: *mut *mut slipstream_entry_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_peek(table: *mut slipstream_table, key: *const c_char, key_length: usize, value: *mut *mut slipstream_bytes, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_peek_scan(table: *mut slipstream_table, range: *const slipstream_key_range, entries: *mut *mut slipstream_entry_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_wait_for(table: *mut slipstream_table, offset: i64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_barrier(table: *mut slipstream_table, timeout_ms: i32, leader_epoch: *mut i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_begin_wait_for(table: *mut slipstream_table, tag: u64, offset: i64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_begin_barrier(table: *mut slipstream_table, tag: u64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_table_describe(table: *mut slipstream_table, progress: *mut slipstream_table_progress, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_set_broker(replicas: *mut slipstream_replicas, tag: u64, broker_id: i32, address: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_set_own_epoch(replicas: *mut slipstream_replicas, tag: u64, epoch: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_set_broker_epoch(replicas: *mut slipstream_replicas, tag: u64, broker_id: i32, epoch: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_become(replicas: *mut slipstream_replicas, tag: u64, states: *const slipstream_state, count: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_stop(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_delete(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_remove(replicas: *mut slipstream_replicas, tag: u64, state: *const slipstream_state, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_configure(replicas: *mut slipstream_replicas, tag: u64, topic: *const c_char, properties: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_configure_topic(replicas: *mut slipstream_replicas, tag: u64, topic: *const c_char, topic_id: *const u8, properties: *const c_char, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_set_quotas(replicas: *mut slipstream_replicas, tag: u64, leader: i64, follower: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_list(replicas: *mut slipstream_replicas, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_stored(replicas: *mut slipstream_replicas, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_counters(replicas: *mut slipstream_replicas, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_list_offset(replicas: *mut slipstream_replicas, tag: u64, request: *const slipstream_offset_request, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_find_offset(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, timestamp: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_find_epoch_end(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, epoch: i32, leader_epoch: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_delete_records(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, offset: i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_producers(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_replicas_begin_delete_records_confirmed(replicas: *mut slipstream_replicas, tag: u64, partition: *const slipstream_partition, offset: i64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_begin_wait_until_caught_up(follower: *mut slipstream_follower, tag: u64, timeout_ms: i32, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_begin_read(follower: *mut slipstream_follower, tag: u64, partition: *const slipstream_partition, offset: i64, bytes_max: usize, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_begin_progress(follower: *mut slipstream_follower, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_follower_begin_describe_source(follower: *mut slipstream_follower, tag: u64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_view_version(view: *const slipstream_view, version: *mut i64, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_view_brokers(view: *const slipstream_view, list: *mut *mut slipstream_broker_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_view_topics(view: *const slipstream_view, list: *mut *mut slipstream_text_list, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_view_describe_topic(view: *const slipstream_view, name: *const c_char, topic: *mut *mut slipstream_topic, error: *mut slipstream_error) -> slipstream_code;
    pub fn slipstream_view_describe_partition(view: *const slipstream_view, partition: *const slipstream_partition, info: *mut *mut slipstream_partition_info, error: *mut slipstream_error) -> slipstream_code;
}

layout!(slipstream_error, 1024, code 0, kafka_error 4, message 8);
layout!(slipstream_partition, 256, topic 0, index 252);
layout!(slipstream_bytes, 16, data 0, length 8);
layout!(slipstream_aborted_range, 16, producer_id 0, first_offset 8);
layout!(slipstream_batches, 48, size 0, aborted_count 4, bytes 8, length 16, next_offset 24, offset 32, aborted 40);
layout!(slipstream_cluster_options, 40, size 0, session_timeout_ms 4, cluster_id 8, topic_defaults 16, topic_default_count 24, piece_bytes_max 32);
layout!(slipstream_piece, 40, size 0, reserved 4, number 8, keep_from 16, bytes 24);
layout!(slipstream_piece_list, 16, count 0, items 8);
layout!(slipstream_reply, 32, size 0, broker_id 4, peer 8, bytes 16);
layout!(slipstream_reply_list, 16, count 0, items 8);
layout!(slipstream_new_topic, 56, size 0, flags 4, name 8, partitions 16, replication_factor 20, settings 24, setting_count 32, replicas 40, replicas_count 48);
layout!(slipstream_topic_from, 16, topic 0, broker_id 8);
layout!(slipstream_adoption, 40, size 0, flags 4, brokers 8, broker_count 16, topics_from 24, topics_from_count 32);
layout!(slipstream_adopted, 552, size 0, most_complete 4, log_end 8, partition 16, topic_id 272, replicas 288, set_aside 420);
layout!(slipstream_adopted_list, 16, count 0, items 8);
layout!(slipstream_appended, 40, size 0, invalid_record_count 4, invalid_records 8, offset 16, log_append_time 24, log_start 32);
layout!(slipstream_fetched, 104, size 0, descriptor 4, position 8, batches 16, length 24, next_offset 32, log_start 40, high_watermark 48, last_stable_offset 56, aborted 64, aborted_count 72, diverging_epoch 76, diverging_end_offset 80, knows_end 88, reserved 92, offset 96);
layout!(slipstream_transaction_check, 296, size 0, add 4, id 8, partition 16, transactional_id 272, producer_id 280, producer_epoch 288, reserved 292);
layout!(slipstream_offsets, 16, from 0, to 8);
layout!(slipstream_notice, 32, size 0, severity 4, about 8, leader 12, offsets 16, trouble 24);
layout!(slipstream_delivery, 312, size 0, step 4, partition 8, batches 264, length 272, next_offset 280, high_watermark 288, position 296, memory_bytes 304);
layout!(slipstream_event, 216, size 0, kind 4, tag 8, code 16, kafka_error 20, message 24, partitions 32, partition_count 40, notice 48, appended 56, fetched 64, isr_change 72, check 80, delivery 88, results 96, result_count 104, replica_list 112, stored_list 120, counters 128, listed 136, producer_list 144, batches 152, progress_list 160, source 168, report 176, report_length 184, states 192, state_count 200, page 208);
layout!(slipstream_follower_options, 72, size 0, flags 4, bootstrap_servers 8, topics 16, partitions 24, log_dirs 32, properties 40, accept_keys 48, positions 56, buffer_bytes 64);
layout!(slipstream_progress, 312, size 0, state 4, partition 8, leader 264, keys_in_doubt 268, log_start 272, log_end 280, high_watermark 288, lag 296, trouble 304);
layout!(slipstream_progress_list, 16, count 0, items 8);
layout!(slipstream_source_topic, 40, size 0, partitions 4, name 8, topic_id 16, properties 32);
layout!(slipstream_group_offset, 288, size 0, metadata_length 4, group 8, metadata 16, partition 24, offset 280);
layout!(slipstream_source, 48, size 0, reserved 4, cluster_id 8, topics 16, topic_count 24, offsets 32, offset_count 40);
layout!(slipstream_member_options, 24, size 0, heartbeat_interval_ms 4, client_address 8, rack 16);
layout!(slipstream_tls, 24, ca 0, certificate 8, key 16);
layout!(slipstream_node_options, 152, size 0, flags 4, id 8, session_timeout_ms 12, directory 16, listen 24, tls 32, etcd 56, etcd_tls 64, etcd_user 88, etcd_password 96, controller 104, cluster_id 112, properties 120, client_address 128, rack 136, cache_bytes 144);
layout!(slipstream_page, 24, size 0, has_more 4, entries 8, count 16);
layout!(slipstream_health, 32, size 0, is_ready 4, may_restart 8, controller 12, essential_node 16, problem_count 20, problems 24);
layout!(slipstream_header, 32, key 0, value 16);
layout!(slipstream_record, 64, size 0, header_count 4, headers 8, offset 16, timestamp 24, key 32, value 48);
layout!(slipstream_batch_producer, 24, size 0, flags 4, producer_id 8, producer_epoch 16, first_sequence 20);
layout!(slipstream_records, 32, size 0, count 4, items 8, bytes 16, length 24);
layout!(slipstream_replicas_options, 56, size 0, flags 4, broker_id 8, leader_threads 12, cluster_id 16, log_dirs 24, listen 32, properties 40, reserved 48);
layout!(slipstream_partition_list, 16, count 0, items 8);
layout!(slipstream_append_request, 304, size 0, flags 4, tag 8, partition 16, leader_epoch 272, timeout_ms 276, version 280, reserved 284, topic_id 288);
layout!(slipstream_append_batch, 24, bytes 0, length 8, transactional_id 16);
layout!(slipstream_marker_request, 296, size 0, flags 4, tag 8, partition 16, producer_id 272, producer_epoch 280, coordinator_epoch 284, transaction_version 288, reserved 292);
layout!(slipstream_read_request, 320, size 0, flags 4, tag 8, partition 16, offset 272, bytes_min 280, bytes_max 284, wait_ms 288, leader_epoch 292, last_fetched_epoch 296, reserved 300, topic_id 304);
layout!(slipstream_read_limits, 16, size 0, bytes_min 4, bytes_max 8, wait_ms 12);
layout!(slipstream_offset_request, 296, size 0, flags 4, partition 8, timestamp 264, leader_epoch 272, reserved 276, topic_id 280);
layout!(slipstream_listed_offset, 24, size 0, leader_epoch 4, offset 8, timestamp 16);
layout!(slipstream_producer, 40, size 0, producer_epoch 4, last_sequence 8, coordinator_epoch 12, producer_id 16, last_timestamp 24, transaction_start 32);
layout!(slipstream_producer_list, 16, count 0, items 8);
layout!(slipstream_ids, 132, count 0, ids 4);
layout!(slipstream_state, 824, size 0, partition 4, topic_id 260, leader 276, leader_epoch 280, partition_epoch 284, replicas 288, isr 420, min_isr 552, eligible 556, last_eligible 688, earlier_replicas 820);
layout!(slipstream_isr_change, 672, size 0, partition 4, leader_epoch 260, partition_epoch 264, isr 268, broker_epochs 400, topic_id 656);
layout!(slipstream_replica, 304, size 0, role 4, state 8, log_start 16, log_end 24, high_watermark 32, follower_ends 40, trouble 296);
layout!(slipstream_replica_list, 16, count 0, items 8);
layout!(slipstream_epoch_start, 16, leader_epoch 0, offset 8);
layout!(slipstream_stored, 336, size 0, broker_id 4, partition 8, topic_id 264, log_start 280, log_end 288, high_watermark 296, bytes 304, log_dir 312, epoch_starts 320, epoch_start_count 328, leader_epoch 332);
layout!(slipstream_stored_list, 16, count 0, items 8);
layout!(slipstream_counters, 168, size 0, reserved 4, appends 8, appended_bytes 16, failed_appends 24, reads 32, read_bytes 40, failed_reads 48, replication_bytes_in 56, replication_bytes_out 64, isr_shrinks 72, isr_expansions 80, leaders 88, followers 96, under_replicated 104, under_min_isr 112, failed_replicas 120, follower_lag_max 128, waiting_appends 136, waiting_reads 144, controller_outages 152, without_controller 160);
layout!(slipstream_table_options, 280, size 0, flags 4, partition 8, directory 264, cache_bytes 272);
layout!(slipstream_key_range, 40, size 0, limit 4, prefix 8, start 24);
layout!(slipstream_entry, 32, key 0, value 16);
layout!(slipstream_entry_list, 16, count 0, items 8);
layout!(slipstream_table_progress, 32, size 0, code 4, next_offset 8, records 16, rebuilds 24);
layout!(slipstream_setting, 16, name 0, value 8);
layout!(slipstream_text_list, 16, count 0, items 8);
layout!(slipstream_broker, 48, size 0, id 4, epoch 8, address 16, client_address 24, rack 32, is_alive 40, is_leaving 44);
layout!(slipstream_broker_list, 16, count 0, items 8);
layout!(slipstream_partition_info, 544, size 0, offline 4, adding 136, removing 268, state 400, unfit 408);
layout!(slipstream_topic, 80, size 0, reserved 4, name 8, id 16, settings 32, setting_count 40, effective_settings 48, effective_setting_count 56, partitions 64, partition_count 72);
