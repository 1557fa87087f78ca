// The functions of a node that wait. The tests of Go and Rust have those with a tag.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <utility>

#include "slipstream/slipstream.h"

namespace {

class CNode : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    const slipstream_node_options options{
        .size = sizeof options, .directory = directory_.c_str(), .listen = "127.0.0.1:0"};
    ASSERT_EQ(slipstream_node_open(&options, &node_, &error_), SLIPSTREAM_OK) << error_.message;
    ASSERT_EQ(slipstream_node_create_table(node_, table_.topic, 0, &error_), SLIPSTREAM_OK) << error_.message;
  }
  void TearDown() override {
    slipstream_node_free(node_);
    std::filesystem::remove_all(directory_);
  }

  static std::string Take(slipstream_bytes* value) {
    std::string text = value == nullptr ? "none" : std::string(static_cast<const char*>(value->data), value->length);
    slipstream_free(value);
    return text;
  }

  std::string directory_ = std::filesystem::temp_directory_path() / "slipstream-c-node-XXXXXX";
  const slipstream_partition table_{"accounts", 0};
  slipstream_node* node_ = nullptr;
  slipstream_error error_{};
};

TEST_F(CNode, ATransactionRunsAgainAfterAConflict) {
  slipstream_transaction* transaction = nullptr;
  ASSERT_EQ(slipstream_transaction_new(node_, &table_, 0, &transaction, &error_), SLIPSTREAM_OK);
  slipstream_bytes* value = nullptr;
  ASSERT_EQ(slipstream_transaction_get(transaction, "a", 1, &value, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(Take(value), "none");

  const slipstream_record record{.size = sizeof record, .key = {"a", 1}, .value = {"1", 1}};
  int64_t offset = -1;
  ASSERT_EQ(slipstream_node_append(node_, &table_, &record, 0, &offset, &error_), SLIPSTREAM_OK);
  ASSERT_EQ(slipstream_transaction_set(transaction, "b", 1, "old", 3, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(slipstream_transaction_commit(transaction, &error_), SLIPSTREAM_STALE);

  ASSERT_EQ(slipstream_transaction_get(transaction, "a", 1, &value, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(Take(value), "1");
  ASSERT_EQ(slipstream_transaction_set(transaction, "a", 1, nullptr, 0, &error_), SLIPSTREAM_OK);
  ASSERT_EQ(slipstream_transaction_set(transaction, "c", 1, "", 0, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(slipstream_transaction_commit(transaction, &error_), SLIPSTREAM_OK);

  ASSERT_EQ(slipstream_node_get(node_, &table_, "c", 1, 0, &value, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(Take(value), "");
  const slipstream_key_range all{.size = sizeof all};
  slipstream_page* page = nullptr;
  ASSERT_EQ(slipstream_node_scan(node_, &table_, &all, 0, &page, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(page->count, 1U);
  slipstream_free(page);
  slipstream_batches* batches = nullptr;
  ASSERT_EQ(slipstream_node_read(node_, &table_, 0, 0, 0, &batches, &error_), SLIPSTREAM_OK);
  EXPECT_EQ(batches->next_offset, 3);
  slipstream_free(batches);

  slipstream_node_free(std::exchange(node_, nullptr));
  EXPECT_EQ(slipstream_transaction_commit(transaction, &error_), SLIPSTREAM_CLOSED);
  slipstream_free(transaction);
}

TEST_F(CNode, WrongArgumentsAreNamed) {
  slipstream_bytes* value = nullptr;
  EXPECT_EQ(slipstream_node_get(node_, &table_, nullptr, 1, 0, &value, &error_), SLIPSTREAM_INVALID_ARGUMENT);
  EXPECT_STREQ(error_.message, "key is NULL");
  EXPECT_EQ(slipstream_node_begin_append(node_, 1, &table_, nullptr, 0, &error_), SLIPSTREAM_INVALID_ARGUMENT);
  EXPECT_EQ(slipstream_transaction_commit(nullptr, &error_), SLIPSTREAM_INVALID_ARGUMENT);
}

}  // namespace
