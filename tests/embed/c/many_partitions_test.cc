// Each request of a call with many gets its own event, in their order.
#include "tests/embed/c/c_broker.h"

namespace slipstream::c_test {
namespace {

class CManyPartitions : public testing::Test {
 protected:
  static constexpr size_t kCount = 3;

  CManyPartitions() {
    for (size_t i = 0; i < kCount; ++i) {
      const slipstream_partition partition = {"orders", static_cast<int32_t>(i)};
      broker_.Become(StateOf({1, {1}}, partition));
      appends_[i] = {.size = sizeof appends_[i], .tag = 10 + i, .partition = partition};
      batches_[i] = {batch_.data(), batch_.size(), nullptr};
      reads_[i] = {.size = sizeof reads_[i], .tag = 20 + i, .partition = partition};
    }
  }
  slipstream_code AppendAll() {
    return slipstream_replicas_append_all(broker_.handle, appends_, batches_, kCount, &error);
  }
  slipstream_code ReadAll() { return slipstream_replicas_read_all(broker_.handle, reads_, kCount, &limits_, &error); }

  const Bytes batch_ = BatchOf({"a"});
  const Broker broker_{1, SLIPSTREAM_WITH_TRANSACTIONS | SLIPSTREAM_WITH_READABLE};
  slipstream_append_request appends_[kCount]{};
  slipstream_append_batch batches_[kCount]{};
  slipstream_read_request reads_[kCount]{};
  slipstream_read_limits limits_{.size = sizeof limits_, .wait_ms = kPatienceMs};
};

TEST_F(CManyPartitions, AppendsHaveTheirOwnResults) {
  const Bytes of_transaction = InTransaction(batch_, 7, 0);
  batches_[0] = {of_transaction.data(), of_transaction.size(), "shop"};
  batches_[1] = {};
  MUST(AppendAll());
  for (size_t i = 0; i < kCount; ++i) {
    const auto event = broker_.Next(SLIPSTREAM_EVENT_APPENDED);
    EXPECT_EQ(event->tag, 10 + i);
    EXPECT_EQ(event->code, i == 1 ? SLIPSTREAM_INVALID_ARGUMENT : SLIPSTREAM_OK);
    EXPECT_EQ(event->appended->offset, i == 1 ? -1 : 0);
  }
}

TEST_F(CManyPartitions, ReadsShareTheirLimits) {
  limits_.bytes_min = limits_.bytes_max = static_cast<uint32_t>(2 * batch_.size());
  MUST(ReadAll());
  MUST(AppendAll());
  std::string values;
  for (size_t i = 0; i < kCount; ++i) {
    const auto event = broker_.Next(SLIPSTREAM_EVENT_FETCHED);
    EXPECT_EQ(event->tag, 20 + i);
    if (event->fetched->length > 0) values += ValuesOf(*event);
  }
  EXPECT_EQ(values, "aa");
}

TEST_F(CManyPartitions, AWrongArgumentBeginsNoRequest) {
  constexpr slipstream_code kWrong = SLIPSTREAM_INVALID_ARGUMENT;
  slipstream_replicas* const handle = broker_.handle;
  MUST(slipstream_replicas_append_all(handle, nullptr, nullptr, 0, &error));
  EXPECT_ERROR(slipstream_replicas_append_all(handle, nullptr, batches_, 1, &error), kWrong, "requests is NULL");
  EXPECT_ERROR(slipstream_replicas_append_all(handle, appends_, nullptr, 1, &error), kWrong, "batches is NULL");
  EXPECT_ERROR(slipstream_replicas_read_all(handle, reads_, 1, nullptr, &error), kWrong, "limits is NULL");
  batches_[2].bytes = nullptr;
  EXPECT_ERROR(AppendAll(), kWrong, "batch is NULL");
  reads_[2].flags = SLIPSTREAM_FLUSH;
  EXPECT_ERROR(ReadAll(), kWrong, "flags");
  reads_[1].reserved = 1;
  EXPECT_ERROR(ReadAll(), kWrong, "requests[1]: reserved");
  EXPECT_EQ(broker_.Read({})->fetched->high_watermark, 0);
}

TEST_F(CManyPartitions, AnEventOutlivesTheOthersOfItsCall) {
  MUST(AppendAll());
  for (size_t i = 0; i < kCount; ++i) broker_.Next(SLIPSTREAM_EVENT_APPENDED);
  MUST(ReadAll());
  broker_.Next(SLIPSTREAM_EVENT_FETCHED);
  const auto kept = broker_.Next(SLIPSTREAM_EVENT_FETCHED);
  broker_.Next(SLIPSTREAM_EVENT_FETCHED);

  for (slipstream_read_request& read : reads_) read.tag = 0;
  MUST(ReadAll());
  EXPECT_EQ(broker_.Next(SLIPSTREAM_EVENT_FETCHED)->tag, 0U);
  EXPECT_EQ(kept->tag, 21U);
  EXPECT_EQ(ValuesOf(*kept), "a");
}

TEST_F(CManyPartitions, OnlyChosenPartitionsAreReadable) {
  const slipstream_partition chosen[] = {{"orders", 0}, {"orders", 2}};
  MUST(slipstream_replicas_choose_readable(broker_.handle, chosen, 2, nullptr, 0, &error));
  MUST(slipstream_replicas_choose_readable(broker_.handle, nullptr, 0, chosen, 1, &error));
  EXPECT_ERROR(slipstream_replicas_choose_readable(broker_.handle, chosen, 1, nullptr, 1, &error),
               SLIPSTREAM_INVALID_ARGUMENT, "removed is NULL");
  MUST(AppendAll());
  const auto readable = broker_.Next(SLIPSTREAM_EVENT_READABLE);
  ASSERT_EQ(readable->partition_count, 1U);
  EXPECT_EQ(readable->partitions[0].index, 2);
}

TEST_F(CManyPartitions, CloseGivesEachWaitingReadItsEvent) {
  MUST(ReadAll());
  MUST(slipstream_replicas_close(broker_.handle, &error));
  for (size_t i = 0; i < kCount; ++i) EXPECT_EQ(broker_.Next(SLIPSTREAM_EVENT_FETCHED)->tag, 20 + i);
  EXPECT_ERROR(ReadAll(), SLIPSTREAM_CLOSED, "closed");
  EXPECT_ERROR(AppendAll(), SLIPSTREAM_CLOSED, "closed");
}

}  // namespace
}  // namespace slipstream::c_test
