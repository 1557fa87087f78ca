// The functions that take bytes as a void*, with a char* instead. For a void*, cgo checks the whole allocation, and
// panics if the bytes lie in a struct beside a pointer.
#include <slipstream/slipstream.h>

static inline slipstream_code append_bytes(slipstream_replicas* replicas, const slipstream_append_request* request,
                                           const char* batch, size_t length, const char* transactional_id,
                                           slipstream_error* error) {
  return slipstream_replicas_append(replicas, request, batch, length, transactional_id, error);
}

// The next three take the parts of a record one by one: Go would have to pin what a struct points to.
static inline slipstream_record make_record(int64_t timestamp, const char* key, size_t key_length, const char* value,
                                            size_t value_length, const slipstream_header* headers,
                                            uint32_t header_count) {
  const slipstream_record record = {.size = sizeof record,
                                    .header_count = header_count,
                                    .headers = headers,
                                    .timestamp = timestamp,
                                    .key = {key, key_length},
                                    .value = {value, value_length}};
  return record;
}

static inline slipstream_code append_record(slipstream_replicas* replicas, const slipstream_append_request* request,
                                            int64_t timestamp, const char* key, size_t key_length, const char* value,
                                            size_t value_length, const slipstream_header* headers,
                                            uint32_t header_count, slipstream_error* error) {
  const slipstream_record record = make_record(timestamp, key, key_length, value, value_length, headers, header_count);
  return slipstream_replicas_append_records(replicas, request, &record, 1, error);
}

static inline slipstream_code append_to_node(slipstream_node* node, uint64_t tag, const slipstream_partition* partition,
                                             int64_t timestamp, const char* key, size_t key_length, const char* value,
                                             size_t value_length, const slipstream_header* headers,
                                             uint32_t header_count, int32_t timeout_ms, slipstream_error* error) {
  const slipstream_record record = make_record(timestamp, key, key_length, value, value_length, headers, header_count);
  return slipstream_node_begin_append(node, tag, partition, &record, timeout_ms, error);
}

static inline slipstream_code read_bytes(const char* batches, size_t length, int64_t from,
                                         const slipstream_aborted_range* aborted, size_t aborted_count,
                                         slipstream_reader** reader, slipstream_error* error) {
  return slipstream_reader_new_committed(batches, length, from, aborted, aborted_count, reader, error);
}

static inline slipstream_code report_bytes(slipstream_cluster* cluster, uint64_t peer, const char* report,
                                           size_t length, slipstream_error* error) {
  return slipstream_cluster_on_report(cluster, peer, report, length, error);
}

static inline slipstream_code apply_bytes(slipstream_replicas* member, const char* reply, size_t length,
                                          slipstream_error* error) {
  return slipstream_member_apply(member, reply, length, error);
}
