// The functions that take bytes as a void*, with a char* instead. For a void*, cgo checks the whole allocation, and
// panics if the bytes lie in a struct beside a pointer.
#include <slipstream/slipstream.h>

static inline slipstream_code append_bytes(slipstream_replicas* replicas, const slipstream_append_request* request,
                                           const char* batch, size_t length, const char* transactional_id,
                                           slipstream_error* error) {
  return slipstream_replicas_append(replicas, request, batch, length, transactional_id, error);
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
