#include "tools/backup/encryption/encrypted_store.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include "tests/support/temp_dir.h"
#include "tools/backup/encryption/key_ring.h"
#include "tools/backup/encryption/sealed_object.h"
#include "tools/backup/object_names.h"
#include "tools/backup/store/open_store.h"

namespace slipstream {
namespace {

class EncryptedStoreTest : public testing::Test {
 protected:
  static constexpr size_t kContent = kContentBytesPerBlock, kBlock = kSealedBlockBytes;

  void SetUp() override { ASSERT_EQ(CreateBackupFile(*store_, "cluster"), absl::OkStatus()); }

  std::unique_ptr<ObjectStore> OpenAsStored() const { return OpenObjectStore(directory_.path().string(), {}).value(); }
  std::unique_ptr<ObjectStore> OpenWith(const Secret& key) const { return MakeEncryptedStore(OpenAsStored(), key); }

  static std::string RandomContent(size_t size) {
    std::string bytes(size, '\0');
    std::ranges::generate(bytes, [random = std::minstd_rand(1)]() mutable { return static_cast<char>(random() >> 8); });
    return bytes;
  }

  void Replace(const std::string& name, const std::string& bytes) const {
    std::ofstream(directory_.path() / name, std::ios::binary) << bytes;
  }

  // Returns for each block whether it can be read: "ok ok - ok".
  std::string ReadableBlocks(const std::string& name, const std::string& content) {
    std::string result;
    for (size_t position = 0; position < content.size(); position += kContent) {
      std::string range(std::min(kContent, content.size() - position), '\0');
      const absl::Status read = store_->ReadRange(name, position, range);
      EXPECT_TRUE(read.ok() || absl::IsDataLoss(read)) << read;
      EXPECT_TRUE(range == (read.ok() ? content.substr(position, range.size()) : std::string(range.size(), '\0')));
      absl::StrAppend(&result, position == 0 ? "" : " ", read.ok() ? "ok" : "-");
    }
    return result;
  }

  void StoreState() {
    ASSERT_EQ(CreateCatalogObject(*store_, NumberedName(kStateFolder, ++states_), ""), absl::OkStatus());
  }

  TempDir directory_;
  const Secret key_{"the first key of the tests"}, second_key_{"the second key of the tests"};
  const std::unique_ptr<ObjectStore> sealed_ = OpenAsStored(), store_ = OpenWith(key_);
  int64_t states_ = 0;
};

TEST_F(EncryptedStoreTest, ShowsTheContentWithOneRequestForEachCall) {
  const std::string bytes = RandomContent(5 << 20);
  for (const size_t size : {size_t{0}, size_t{1}, kContent - 1, kContent, kContent + 1, 260 * kContent, bytes.size()}) {
    const std::string folder = absl::StrCat("data/", size, "/"), name = folder + "0";
    const absl::string_view content = absl::string_view(bytes).substr(0, size);
    const std::vector<absl::string_view> pieces = {"", content.substr(0, size / 3), "", content.substr(size / 3), ""};
    uint64_t requests = store_->request_count() + 3;
    ASSERT_EQ(store_->Create(name, pieces, ObjectKind::kRecords), absl::OkStatus());
    EXPECT_EQ(store_->List(folder, "").value().at(0).size, size);
    EXPECT_TRUE(store_->Read(name).value() == content) << size;
    for (const size_t position : {size_t{0}, size_t{1}, kContent - 1, kContent, size - 1, size})
      for (const size_t count : {size_t{1}, kContent, 2 * kContent + 1, size - position}) {
        if (position > size || count == 0) continue;
        std::string range(count, '\0');
        const absl::Status read = store_->ReadRange(name, position, range);
        ++requests;
        EXPECT_TRUE(position + count > size ? absl::IsDataLoss(read)
                                            : read.ok() && range == content.substr(position, count))
            << count << " bytes from " << position << " of " << size << ": " << read;
      }
    EXPECT_EQ(store_->request_count(), requests);
  }
}

TEST_F(EncryptedStoreTest, DamageCostsOnlyItsOwnBlocks) {
  const std::string content = RandomContent(3 * kContent + 100);
  for (const char* name : {"data/a", "data/b"})
    ASSERT_EQ(CreateCatalogObject(*store_, name, content), absl::OkStatus());
  const std::string whole = sealed_->Read("data/a").value();
  const auto changed = [&whole](size_t at) {
    std::string bytes = whole;
    bytes[at] ^= 1;
    return bytes;
  };
  const auto block = [&whole](size_t number) { return whole.substr(number * kBlock, kBlock); };
  const std::vector<std::pair<std::string, std::string>> cases = {
      {changed(0), "- ok ok ok"},  // the salt
      {changed(kBlock), "ok - ok ok"},
      {changed(kBlock + 500), "ok - ok ok"},
      {changed(2 * kBlock - 1), "ok - ok ok"},  // the tag
      {changed(whole.size() - 1), "ok ok ok -"},
      {block(1) + block(0) + block(2) + block(3), "- - ok ok"},
      {block(0) + block(1) + block(3), "ok ok - -"},
      {whole.substr(0, 2 * kBlock), "ok ok - -"},
      {whole.substr(0, 2 * kBlock + 32), "ok ok - -"},
      {whole + "x", "ok ok ok -"},
      {"", "- - - -"},
      {content, "- - - -"},
      {sealed_->Read("data/b").value(), "- - - -"}};
  for (const auto& [bytes, readable] : cases) {
    Replace("data/a", bytes);
    EXPECT_EQ(ReadableBlocks("data/a", content), readable);
    const absl::Status read = store_->Read("data/a").status();
    EXPECT_TRUE(absl::IsDataLoss(read) && read.message().find("data/a is damaged") != std::string::npos) << read;
  }
}

// Two writers may seal different entries under one name, and a retry seals the same one again.
TEST_F(EncryptedStoreTest, EachSealingHasAKeyOfItsOwn) {
  const std::string content(kContent + 100, '\0');
  const std::unique_ptr<ObjectStore> next_writer = OpenWith(key_);
  std::vector<std::string> stored;
  std::set<std::string> key_streams;
  for (ObjectStore* const writer : {store_.get(), store_.get(), next_writer.get()}) {
    ASSERT_EQ(sealed_->Delete("log/1"), absl::OkStatus());
    ASSERT_EQ(CreateCatalogObject(*writer, "log/1", content), absl::OkStatus());
    stored.push_back(sealed_->Read("log/1").value());
    for (const size_t block : {size_t{0}, kBlock}) key_streams.insert(stored.back().substr(block + kSealSaltBytes, 16));
  }
  EXPECT_EQ(key_streams.size(), 6u);
  EXPECT_EQ(CreateCatalogObject(*store_, "log/1", content), absl::OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(CreateCatalogObject(*store_, "log/1", std::string(content.size(), 'x'))));
  EXPECT_TRUE(sealed_->Read("log/1").value() == stored.back());
  Replace("log/1", stored[0].substr(0, kBlock) + stored[1].substr(kBlock));
  EXPECT_TRUE(absl::IsDataLoss(store_->Read("log/1").status()));
}

TEST_F(EncryptedStoreTest, TwoFirstRunsGetOneMasterKey) {
  const std::unique_ptr<ObjectStore> slower = OpenWith(key_);
  EXPECT_TRUE(absl::IsAlreadyExists(CreateBackupFile(*slower, "cluster")));
  EXPECT_EQ(ListKeyIds(*sealed_).value().size(), 1u);
  ASSERT_EQ(CreateCatalogObject(*slower, "log/1", "entry"), absl::OkStatus());
  EXPECT_EQ(store_->Read("log/1").value(), "entry");
}

TEST_F(EncryptedStoreTest, TheCatalogTellsTheMasterKeyWithoutBackupJson) {
  StoreState();
  const StoredKey stray = WrapMasterKey(MakeMasterKey().value(), key_, Timestamp{1}).value();
  const std::string own = ListKeyIds(*sealed_).value().at(0);
  Replace(kKeysFolder + stray.id, stray.text);
  ASSERT_EQ(sealed_->Delete(kBackupFile), absl::OkStatus());
  EXPECT_EQ(OpenWith(key_)->Read(NumberedName(kStateFolder, 1)).status(), absl::OkStatus());
  ASSERT_EQ(sealed_->Delete(kKeysFolder + own), absl::OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(ReadBackupFile(*OpenWith(key_)).status()));
}

TEST_F(EncryptedStoreTest, AWriterNoticesAnotherBackupInItsPlace) {
  std::filesystem::remove_all(directory_.path() / kKeysFolder);
  ASSERT_EQ(sealed_->Delete(kBackupFile), absl::OkStatus());
  ASSERT_EQ(CreateBackupFile(*OpenWith(key_), "cluster"), absl::OkStatus());
  EXPECT_TRUE(absl::IsAborted(ReadBackupFile(*store_).status()));
}

TEST_F(EncryptedStoreTest, AWriterStoresLostKeysAgainButNoRemovedOne) {
  KeyRing second(*sealed_, second_key_);
  const std::string first_id = ListKeyIds(*sealed_).value().at(0);
  const std::string second_id = KeyRing(*sealed_, key_).Add(second_key_).value();
  StoreState();
  std::filesystem::remove_all(directory_.path() / kKeysFolder);
  std::filesystem::create_directory(directory_.path() / kKeysFolder);
  Replace(absl::StrCat(kKeysFolder, first_id, ".removed"), "is not sealed");
  StoreState();
  EXPECT_THAT(ListKeyIds(*sealed_).value(), testing::UnorderedElementsAre(first_id, second_id));

  ASSERT_EQ(second.Remove(first_id), absl::OkStatus());
  StoreState();
  EXPECT_THAT(ListKeyIds(*sealed_).value(), testing::ElementsAre(second_id));

  Replace(kKeysFolder + second_id, "damaged");
  StoreState();
  StoreState();
  EXPECT_EQ(ListKeyIds(*sealed_).value().size(), 2u);
  EXPECT_EQ(ReadBackupFile(*OpenWith(second_key_)).value(), "cluster");
}

TEST_F(EncryptedStoreTest, TwoUsersCannotRemoveEachOther) {
  KeyRing first(*sealed_, key_), second(*sealed_, second_key_);
  const std::string first_id = ListKeyIds(*sealed_).value().at(0), second_id = first.Add(second_key_).value();
  ASSERT_EQ(second.MasterKey().status(), absl::OkStatus());
  ASSERT_EQ(first.Remove(second_id), absl::OkStatus());
  EXPECT_TRUE(absl::IsAborted(second.Remove(first_id)));
  EXPECT_TRUE(absl::IsInvalidArgument(first.Remove(first_id)));
  EXPECT_THAT(ListKeyIds(*sealed_).value(), testing::ElementsAre(first_id));
}

}  // namespace
}  // namespace slipstream
