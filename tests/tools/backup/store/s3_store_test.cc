#include "tools/backup/store/s3_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/tools/backup/store/fake_bucket.h"

namespace slipstream {
namespace {

using testing::HasSubstr;

class S3StoreTest : public testing::Test {
 protected:
  ObjectStore& store() {
    options_.on_trouble = [this](const absl::Status& status) { troubles_.push_back(status); };
    if (store_ == nullptr) store_ = MakeS3Store(location_, options_, bucket_.Outside()).value();
    return *store_;
  }
  absl::Status Create(const std::string& name, absl::string_view content, ObjectKind kind = ObjectKind::kRecords) {
    return store().Create(name, {&content, 1}, kind);
  }
  std::string Sent(const std::string& header) { return bucket_.seen.back().headers[header]; }
  static WebTransferResponse Page(absl::string_view inside) {
    return {.status = 200, .body = absl::StrCat("<ListBucketResult>", inside, "</ListBucketResult>")};
  }

  FakeBucket bucket_;
  std::string location_ = "s3://bucket/east";
  StoreOptions options_;
  std::vector<absl::Status> troubles_;
  std::unique_ptr<ObjectStore> store_;
};

// The two signatures are what botocore 1.45 computes for these requests.
TEST_F(S3StoreTest, SignsPathsAndQueriesAsAwsDoes) {
  location_ = "s3://bucket//a b+ü/";
  bucket_.script = {Page("")};
  ASSERT_TRUE(store().List("log/", "log/1").ok());
  EXPECT_THAT(Sent("Authorization"), HasSubstr("3458962a248ca4913f09275c859b683410b8fee41ebd21e41dbf9ae731e5dea0"));
  std::string range(2, '\0');
  EXPECT_TRUE(absl::IsNotFound(store().ReadRange("log/1", 1, range)));
  EXPECT_THAT(Sent("Authorization"), HasSubstr("84354dfc14ce8e875052911c3dc94432609ecf9b25adb64d8b25d3699a1b4f6e"));
}

TEST_F(S3StoreTest, PrefixesAboveThatMayNotBeReadAreLeftOut) {
  location_ = "s3://bucket/team/east/inner";
  bucket_.objects["https://bucket.s3.eu-west-1.amazonaws.com/team/east/backup.json"] = "ours";
  bucket_.script = {S3Error(403, "AccessDenied")};
  EXPECT_THAT(store().ReadAbove("backup.json"), testing::ElementsAre(testing::Pair("s3://bucket/team/east", "ours")));
  EXPECT_EQ(bucket_.seen.size(), 3u);
  EXPECT_TRUE(troubles_.empty());
}

TEST_F(S3StoreTest, FindsTheUrlInSettingsEnvironmentAndProfile) {
  const auto url = [this](const std::string& location, const S3Settings& settings = {}) {
    const S3Address address = FindS3Address(location, settings, bucket_.Outside().aws).value();
    return address.Url(address.region, address.prefix + "x");
  };
  EXPECT_EQ(url("s3://b"), "https://b.s3.eu-west-1.amazonaws.com/x");
  EXPECT_EQ(url("s3://b.c/p//q/"), "https://s3.eu-west-1.amazonaws.com/b.c/p/q/x");
  EXPECT_EQ(url("s3://b/", {.region = "cn-north-1"}), "https://b.s3.cn-north-1.amazonaws.com.cn/x");
  EXPECT_EQ(url("s3://b", {.endpoint = "store.example/", .path_style = false}), "https://b.store.example/x");
  bucket_.files["/.aws/config"] =
      "[default]\nendpoint_url = http://all.example\n[profile p]\nservices = s\ns3 =\n  addressing_style = virtual\n"
      "[services s]\ns3 =\n  endpoint_url = http://s3.example:9000\n";
  EXPECT_EQ(url("s3://b"), "http://all.example/b/x");
  EXPECT_EQ(url("s3://b", {.profile = "p"}), "http://b.s3.example:9000/x");
  bucket_.variables["AWS_ENDPOINT_URL"] = "http://one.example";
  EXPECT_EQ(url("s3://b"), "http://one.example/b/x");
  bucket_.variables["AWS_ENDPOINT_URL_S3"] = "http://two.example";
  EXPECT_EQ(url("s3://b"), "http://two.example/b/x");
}

TEST_F(S3StoreTest, RefusesMalformedSettingsWithoutQuotingKeys) {
  const std::vector<std::pair<std::string, S3Settings>> cases = {
      {"s3://", {}},
      {"s3://id:the-secret@b/p", {}},
      {"s3://b/../p", {}},
      {"s3://b--euw1-az1--x-s3/p", {}},
      {"s3://b", {.endpoint = "https://id:the-secret@store.example"}},
      {"s3://b", {.endpoint = "ftp://store.example"}},
      {"s3://b", {.region = "eu west"}},
      {"s3://b", {.encryption = "yes"}},
      {"s3://b", {.encryption = "AES256", .kms_key_id = "key"}},
      {"s3://b", {.storage_class = "A\r\nB"}}};
  for (const auto& [location, settings] : cases) {
    const absl::Status status = MakeS3Store(location, {.s3 = settings}, bucket_.Outside()).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << location << " " << status;
    EXPECT_THAT(status.ToString(), Not(HasSubstr("the-secret")));
  }
}

TEST_F(S3StoreTest, RepeatsFailuresThatMayPassAsOneTrouble) {
  bucket_.script = {S3Error(503, "SlowDown"),
                    S3Error(500, "InternalError"),
                    S3Error(502, ""),
                    S3Error(504, ""),
                    S3Error(429, ""),
                    S3Error(400, "RequestTimeout"),
                    S3Error(400, "BadDigest"),
                    S3Error(409, "ConditionalRequestConflict"),
                    absl::UnavailableError("reset")};
  EXPECT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(store().request_count(), 10u);
  EXPECT_GT(bucket_.elapsed, std::chrono::seconds(10));
  ASSERT_EQ(troubles_.size(), 1u);
  EXPECT_THAT(troubles_[0].ToString(), AllOf(HasSubstr("write s3://bucket/east/a"), HasSubstr("503 SlowDown")));
  bucket_.elapsed += std::chrono::minutes(1);
  EXPECT_EQ(Create("b", "x"), absl::OkStatus());
  EXPECT_THAT(troubles_, testing::ElementsAre(testing::_, absl::OkStatus()));
}

TEST_F(S3StoreTest, RepeatsAnErrorWhateverItsStatus) {
  bucket_.script = {S3Error(200, "InternalError"), S3Error(400, "ThrottlingException"),
                    S3Error(400, "ClientDisconnect")};
  const std::string like_an_error = S3Error(200, "InternalError").body;
  EXPECT_EQ(Create("a", like_an_error), absl::OkStatus());
  EXPECT_EQ(store().Read("a").value(), like_an_error);
  EXPECT_EQ(store().request_count(), 5u);
}

TEST_F(S3StoreTest, ALockThatRefusesASecondWriteServesAsCondition) {
  for (const WebTransferResponse& locked :
       {S3Error(403, "ObjectLockedByBucketPolicy"), S3Error(409, "ObjectLockedByBucketPolicy"),
        S3Error(403, "RetentionPolicyNotMet")}) {
    bucket_.script = {locked};
    EXPECT_TRUE(store().Probe().value());
    ASSERT_EQ(Create("a", "ours"), absl::OkStatus());
    bucket_.script = {locked};
    EXPECT_EQ(Create("a", "ours"), absl::OkStatus());
    bucket_.script = {locked};
    EXPECT_TRUE(absl::IsAlreadyExists(Create("a", "mine")));
    bucket_.script = {locked};
    EXPECT_THAT(store().Delete("a").ToString(), HasSubstr("the bucket's lock"));
  }
  EXPECT_THAT(troubles_, testing::IsEmpty());
}

TEST_F(S3StoreTest, StsGetsTheRegionOfTheBucketIfItHasNone) {
  bucket_.variables = {{"AWS_EC2_METADATA_DISABLED", "true"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}};
  bucket_.files["/token"] = "token";
  options_.s3.region = "eu-south-2";
  EXPECT_THAT(Create("a", "x").ToString(), HasSubstr("sts.eu-south-2."));
  bucket_.variables["AWS_REGION"] = "eu-west-1";
  EXPECT_THAT(Create("a", "x").ToString(), HasSubstr("sts.eu-west-1."));
}

TEST_F(S3StoreTest, GivesUpWhenItsPatienceEnds) {
  bucket_.script.assign(1000, S3Error(503, "SlowDown"));
  EXPECT_TRUE(absl::IsUnavailable(store().Read("a").status()));
  EXPECT_GE(bucket_.elapsed, std::chrono::seconds(120));
  EXPECT_LE(bucket_.elapsed, std::chrono::seconds(125));
}

TEST_F(S3StoreTest, ALostResponseIsNoConflict) {
  bucket_.loses_next_response = true;
  EXPECT_EQ(Create("a", "ours"), absl::OkStatus());
  bucket_.loses_next_response = true;
  EXPECT_TRUE(absl::IsAlreadyExists(Create("a", "mine")));
  EXPECT_EQ(store().Read("a").value(), "ours");
}

TEST_F(S3StoreTest, UsesCrcOnlyIfTheStoreChecksIt) {
  for (const auto& [checks, refusal] :
       {std::pair{true, ""}, {false, ""}, {true, "InvalidArgument"}, {true, "BadDigest"}}) {
    bucket_ = {.checks_crc = checks, .crc_refusal = refusal};
    ASSERT_TRUE(store().Probe().value());
    EXPECT_TRUE(bucket_.objects.empty());
    ASSERT_EQ(Create("a", "123456789"), absl::OkStatus());
    const bool uses_crc = checks && *refusal == '\0';
    EXPECT_EQ(Sent("x-amz-checksum-crc32c"), uses_crc ? "4waSgw==" : "");
    EXPECT_EQ(Sent("Content-MD5"), uses_crc ? "" : "JfnnlDI7RTiF9RgfG2JNCw==");
  }
}

TEST_F(S3StoreTest, ProbesWithoutTheRightToDelete) {
  bucket_.allows_delete = false;
  for (int start = 0; start < 3; ++start) {
    store_.reset();
    EXPECT_TRUE(store().Probe().value());
    EXPECT_EQ(bucket_.objects.size(), start == 0 ? 2u : 3u);
    ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  }
  ASSERT_EQ(Create("b", "x"), absl::OkStatus());
  EXPECT_NE(Sent("x-amz-checksum-crc32c"), "");
  EXPECT_THAT(troubles_, testing::IsEmpty());
}

TEST_F(S3StoreTest, ReadsFirstIfTheStoreLacksConditions) {
  for (const int status : {200, 501}) {
    store_.reset();
    bucket_ = {.condition_status = status};
    EXPECT_FALSE(store().Probe().value());
    EXPECT_EQ(Create("a", "first"), absl::OkStatus());
    EXPECT_EQ(Create("a", "first"), absl::OkStatus());
    EXPECT_TRUE(absl::IsAlreadyExists(Create("a", "other")));
    EXPECT_EQ(store().Read("a").value(), "first");
  }
}

TEST_F(S3StoreTest, KeepsItsConditionOnceTheProbeHasSeenItWork) {
  ASSERT_TRUE(store().Probe().value());
  bucket_.script = {S3Error(501, "NotImplemented")};
  EXPECT_FALSE(Create("a", "x").ok());
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(Sent("If-None-Match"), "*");
}

TEST_F(S3StoreTest, OnlyAnArchivedObjectIsComparedByItsSize) {
  options_.s3.storage_class = "GLACIER";
  for (const std::string code : {"InvalidObjectState", "AccessDenied"}) {
    bucket_.script = {S3Error(412, "PreconditionFailed"), S3Error(403, code),
                      Page("<Contents><Key>east/a</Key><Size>1</Size></Contents>")};
    EXPECT_EQ(Create("a", "x").ok(), code == "InvalidObjectState");
  }
}

TEST_F(S3StoreTest, AForbiddenObjectIsMissingIfNoListingHasIt) {
  bucket_.script = {S3Error(403, "AccessDenied"), Page("<Contents><Key>east/ab</Key><Size>1</Size></Contents>")};
  EXPECT_TRUE(absl::IsNotFound(store().Read("a").status()));
  bucket_.script = {S3Error(403, "AccessDenied"), Page("<Contents><Key>east/a</Key><Size>1</Size></Contents>")};
  EXPECT_TRUE(absl::IsUnauthenticated(store().Read("a").status()));
}

TEST_F(S3StoreTest, KnowsTheOtherHostsOfAmazon) {
  const auto url = [this](const std::string& region) {
    return FindS3Address("s3://b", {.region = region}, bucket_.Outside().aws).value().Url(region, "x");
  };
  EXPECT_EQ(url("eusc-de-east-1"), "https://b.s3.eusc-de-east-1.amazonaws.eu/x");
  bucket_.variables["AWS_USE_FIPS_ENDPOINT"] = "true";
  EXPECT_EQ(url("us-east-2"), "https://b.s3-fips.us-east-2.amazonaws.com/x");
  bucket_.variables["AWS_USE_DUALSTACK_ENDPOINT"] = "true";
  EXPECT_EQ(url("us-east-2"), "https://b.s3-fips.dualstack.us-east-2.amazonaws.com/x");
}

TEST_F(S3StoreTest, OnlyRecordsGetTheStorageClass) {
  options_.s3 = {.kms_key_id = "alias/backup", .storage_class = "STANDARD_IA"};
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(Sent("x-amz-storage-class"), "STANDARD_IA");
  ASSERT_EQ(Create("b", "x", ObjectKind::kCatalog), absl::OkStatus());
  EXPECT_EQ(Sent("x-amz-storage-class"), "");
  EXPECT_EQ(Sent("x-amz-server-side-encryption"), "aws:kms");
  EXPECT_EQ(Sent("x-amz-server-side-encryption-aws-kms-key-id"), "alias/backup");
}

TEST_F(S3StoreTest, GoogleGetsItsOwnHeaders) {
  options_.s3.endpoint = "https://storage.googleapis.com";
  bucket_.variables.erase("AWS_REGION");
  bucket_.variables.erase("AWS_SESSION_TOKEN");
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(Sent("x-goog-if-generation-match"), "0");
  EXPECT_THAT(Sent("Authorization"), HasSubstr("GOOG4-HMAC-SHA256 Credential=AKIDTEST/20270115/auto/storage/goog4_"));
  for (const auto& [name, value] : bucket_.seen.back().headers) EXPECT_FALSE(absl::StartsWithIgnoreCase(name, "x-amz"));
}

TEST_F(S3StoreTest, TakesTheTimeFromTheStore) {
  const auto at = [](WebTransferResponse response, const char* time) {
    response.headers["date"] = absl::StrCat("Fri, 15 Jan 2027 ", time, " GMT");
    return response;
  };
  bucket_.script = {at({.status = 200}, "08:00:01")};
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(store().Now(), bucket_.now());
  bucket_.script = {at(S3Error(403, "RequestTimeTooSkewed"), "09:00:00")};
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(Sent("X-Amz-Date"), "20270115T090000Z");
  EXPECT_EQ(store().Now() - bucket_.now(), std::chrono::milliseconds(3'600'500));
}

TEST_F(S3StoreTest, FollowsTheBucketToItsRegion) {
  WebTransferResponse moved = S3Error(301, "PermanentRedirect");
  moved.headers["x-amz-bucket-region"] = "us-west-2";
  bucket_.script = {moved};
  ASSERT_EQ(Create("a", "x"), absl::OkStatus());
  EXPECT_EQ(bucket_.seen.back().url, "https://bucket.s3.us-west-2.amazonaws.com/east/a");
  bucket_.script = {S3Error(400, "AuthorizationHeaderMalformed", "<Region>home</Region>")};
  ASSERT_EQ(Create("b", "x"), absl::OkStatus());
  EXPECT_THAT(Sent("Authorization"), HasSubstr("/home/s3/"));
  bucket_.script = {moved, moved};
  EXPECT_THAT(Create("c", "x").ToString(), HasSubstr("the bucket is in region us-west-2"));
}

TEST_F(S3StoreTest, RefusalsNameTheirRemedyAndNoSecret) {
  const std::vector<std::pair<WebTransferResponse, std::string>> cases = {
      {S3Error(404, "NoSuchBucket"), "create the bucket"},
      {S3Error(400, "IllegalLocationConstraintException"), "--region"},
      {S3Error(404, ""), "check that the endpoint"},
      {S3Error(403, "AccessDenied"), "must allow s3:GetObject"},
      {S3Error(403, "InvalidObjectState"), "restore-object"},
      {S3Error(400, "InvalidToken", "<Message>bad: the-token</Message>"), "check the keys from the environment"}};
  for (const auto& [response, remedy] : cases) {
    bucket_.script.assign(2, response);
    const absl::Status status = store().Read("data/a").status();
    EXPECT_TRUE(absl::IsUnauthenticated(status)) << status;
    EXPECT_THAT(status.ToString(),
                AllOf(HasSubstr("s3://bucket/east/data/a"), HasSubstr(remedy), Not(HasSubstr("the-token"))));
  }
  bucket_.script.assign(3, S3Error(403, "AccessDenied"));
  EXPECT_THAT(Create("a", "x").ToString(), HasSubstr("s3:PutObject"));
  EXPECT_THAT(store().Delete("a").ToString(), HasSubstr("s3:DeleteObject"));
  EXPECT_THAT(store().List("", "").status().ToString(), HasSubstr("s3:ListBucket"));
}

TEST_F(S3StoreTest, ListsPageByPage) {
  location_ = "s3://bucket";
  bucket_.script = {Page("<IsTruncated>true</IsTruncated><NextContinuationToken>a+b&amp;</NextContinuationToken>"
                         "<Contents><Key>log/</Key><Size>0</Size></Contents>"
                         "<Contents><Key>log/&lt;&#252;&#x1F600;&amp;amp;</Key><Size>5000000000</Size></Contents>"),
                    WebTransferResponse{.status = 200, .body = "<ListBucketResult><Contents>"},
                    Page("<Contents><Key>log/z</Key><Size>1</Size></Contents>")};
  const std::vector<StoredObject> objects = store().List("log/", "").value();
  ASSERT_EQ(objects.size(), 2u);
  EXPECT_EQ(objects[0].name, "log/<ü😀&amp;");
  EXPECT_EQ(objects[0].size, 5'000'000'000u);
  EXPECT_THAT(bucket_.seen.back().url, HasSubstr("/?continuation-token=a%2Bb%26&list-type=2&prefix=log%2F"));
  bucket_.script = {Page("<IsTruncated>true</IsTruncated>")};
  EXPECT_FALSE(store().List("log/", "").ok());
}

TEST_F(S3StoreTest, AsksAgainForAWrongRange) {
  ASSERT_EQ(Create("a", "0123"), absl::OkStatus());
  bucket_.script = {
      WebTransferResponse{.status = 206, .headers = {{"content-range", "bytes 0-1/4"}}, .received_into = 2},
      WebTransferResponse{.status = 206, .headers = {{"content-range", "bytes 1-2/4"}}, .received_into = 1}};
  std::string range(2, '\0');
  EXPECT_EQ(store().ReadRange("a", 1, range), absl::OkStatus());
  EXPECT_EQ(range, "12");
}

TEST_F(S3StoreTest, RenewsKeysBeforeTheyExpire) {
  bucket_.variables.erase("AWS_ACCESS_KEY_ID");
  bucket_.files["/.aws/config"] = "[default]\ncredential_process = keys\n";
  int calls = 0;
  bucket_.credential_process = [&calls]() -> absl::StatusOr<std::string> {
    if (++calls == 2) return absl::UnavailableError("is busy");
    return absl::StrCat(R"({"SecretAccessKey": "s", "AccessKeyId": "KEY)", calls, R"(", "Expiration": "2027-01-15T1)",
                        calls, R"(:00:00Z"})");
  };
  const auto key_at = [this](int minute) {
    bucket_.elapsed = std::chrono::minutes(minute);
    EXPECT_EQ(store().Delete("a"), absl::OkStatus());
    return Sent("Authorization");
  };
  EXPECT_THAT(key_at(0), HasSubstr("KEY1"));
  EXPECT_THAT(key_at(175), HasSubstr("KEY1"));
  EXPECT_THAT(key_at(177), HasSubstr("KEY1"));  // the renewal fails
  EXPECT_THAT(key_at(178), HasSubstr("KEY3"));
  bucket_.script = {S3Error(400, "ExpiredToken")};
  EXPECT_THAT(key_at(179), HasSubstr("KEY4"));
}

}  // namespace
}  // namespace slipstream
