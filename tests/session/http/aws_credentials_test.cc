#include "session/http/aws_credentials.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <vector>

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Pair;

constexpr char kRoleXml[] =
    "<Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
    "<Expiration>2026-12-25T21:43:00Z</Expiration></Credentials>";
constexpr char kRoleJson[] =
    R"({"AccessKeyId": "JSON", "SecretAccessKey": "s", "Token": "t", "Expiration": "2026-12-25T22:43:00.5+01:00"})";
constexpr std::time_t kExpiration = 1'798'234'980;

// Nothing here reaches a network: `responses_` has what each URL would respond.
class AwsCredentialsTest : public ::testing::Test {
 protected:
  absl::StatusOr<AwsCredentials> Find(const std::string& profile = "") {
    const AwsOutside outside{.variable = [this](const std::string& name) { return environment_[name]; },
                             .read_file = [this](const std::string& path) -> absl::StatusOr<std::string> {
                               if (!files_.contains(path)) return absl::NotFoundError(path);
                               return files_[path];
                             },
                             .run = [this](const std::string& command) -> absl::StatusOr<std::string> {
                               command_ = command;
                               return kRoleJson;
                             },
                             .send = [this](const WebRequest& request) -> absl::StatusOr<WebResponse> {
                               requests_.push_back(request);
                               if (!responses_.contains(request.url)) return absl::UnavailableError("nobody listens");
                               return responses_[request.url];
                             }};
    return FindAwsCredentials(profile, outside);
  }
  // Returns the id of the key, or the error.
  std::string Found(const std::string& profile = "") {
    const absl::StatusOr<AwsCredentials> found = Find(profile);
    return found.ok() ? found->keys.id : found.status().ToString();
  }

  std::map<std::string, std::string> environment_ = {{"HOME", "/home"}, {"AWS_EC2_METADATA_DISABLED", "true"}}, files_;
  std::map<std::string, WebResponse> responses_;
  std::vector<WebRequest> requests_;
  std::string command_;
};

TEST_F(AwsCredentialsTest, LinesMayEndWithCarriageReturns) {
  files_["/home/.aws/credentials"] = "[default]\raws_access_key_id=FILE\r\naws_secret_access_key=s\r";
  EXPECT_EQ(Found(), "FILE");
}

TEST_F(AwsCredentialsTest, EachSourceWinsOverThoseAfterIt) {
  EXPECT_THAT(Found(), AllOf(HasSubstr("UNAUTHENTICATED"), HasSubstr("/home/.aws/credentials"), HasSubstr("DISABLED")));
  EXPECT_TRUE(requests_.empty());
  environment_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/keys";
  responses_["http://127.0.0.1:1/keys"] = {200, kRoleJson};
  EXPECT_EQ(Found(), "JSON");
  files_["/home/.aws/credentials"] = "[default]\naws_access_key_id=FILE\naws_secret_access_key=s\n";
  EXPECT_EQ(Found(), "FILE");
  environment_.insert_or_assign("AWS_WEB_IDENTITY_TOKEN_FILE", "/token");
  files_["/token"] = "pod\n";
  responses_["https://sts.amazonaws.com/"] = {200, kRoleXml};
  EXPECT_EQ(Found(), "ROLE");
  EXPECT_THAT(requests_.back().body, testing::EndsWith("&WebIdentityToken=pod"));
  environment_["AWS_ACCESS_KEY_ID"] = "ENVIRONMENT";
  environment_["AWS_SECRET_ACCESS_KEY"] = "s";
  EXPECT_EQ(Found(), "ENVIRONMENT");
  EXPECT_EQ(Found("default"), "FILE");
}

TEST_F(AwsCredentialsTest, AMissingProfileIsNotReplacedByTheMachinesRole) {
  environment_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/keys";
  environment_["AWS_PROFILE"] = "bakup";
  EXPECT_THAT(Found(), HasSubstr("no keys in profile 'bakup'"));
  EXPECT_TRUE(requests_.empty());
}

TEST_F(AwsCredentialsTest, AProfilesRoleAndEndpointWinOverThoseOfThePod) {
  environment_["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/token";
  environment_["AWS_ROLE_ARN"] = "pod";
  files_["/token"] = "token";
  files_["/home/.aws/config"] =
      "[default]\nendpoint_url = http://store:9000\nrole_arn = vault\nweb_identity_token_file = /token\n";
  responses_["http://store:9000/"] = {200, kRoleXml};
  EXPECT_EQ(Found(), "ROLE");
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_THAT(requests_[0].body, HasSubstr("RoleArn=vault"));
}

TEST_F(AwsCredentialsTest, AProfileAssumesItsRoleWithTheKeysOfAnother) {
  files_["/home/.aws/credentials"] =
      "\xEF\xBB\xBF[base]\r\n  AWS_Access_Key_Id = BASE\r\n  aws_secret_access_key = s\r\n";
  files_["/home/.aws/config"] =
      "[profile  backup] # comment\nregion = cn-north-1\ns3 =\n  region = elsewhere\nrole_arn = arn:r\n"
      "source_profile = base\nexternal_id = e\n[profile loop]\nrole_arn = a\nsource_profile = loop\n";
  const std::string sts = "https://sts.cn-north-1.amazonaws.com.cn/";
  responses_[sts] = {200, kRoleXml};
  const AwsCredentials found = Find("backup").value();
  EXPECT_EQ(found.keys.session_token.Reveal(), "t");
  EXPECT_EQ(found.expires_at, std::chrono::system_clock::from_time_t(kExpiration));
  EXPECT_THAT(requests_.back().body, AllOf(HasSubstr("RoleArn=arn%3Ar"), HasSubstr("ExternalId=e")));
  EXPECT_THAT(requests_.back().headers, Contains(Pair("Authorization", HasSubstr("Credential=BASE/"))));
  responses_[sts] = {403, "<Error><Code>AccessDenied</Code><Message>not you</Message></Error>"};
  EXPECT_THAT(Found("backup"), AllOf(HasSubstr("UNAUTHENTICATED"), HasSubstr("AccessDenied: not you")));
  responses_[sts] = {400, "<Error><Code>Throttling</Code></Error>"};
  EXPECT_THAT(Found("backup"), HasSubstr("UNAVAILABLE"));
  EXPECT_THAT(Found("loop"), HasSubstr("its own source_profile"));
}

TEST_F(AwsCredentialsTest, AProfileMayRunAProgramOrUseSingleSignOn) {
  files_["/home/.aws/config"] =
      "[profile run]\ncredential_process = vault --password canary\n[sso-session abc]\nsso_region = eu-west-1\n"
      "[profile sso]\nsso_session = abc\nsso_account_id = 1\nsso_role_name = r\n";
  EXPECT_THAT(Find("run")->origin, AllOf(HasSubstr("vault"), Not(HasSubstr("canary"))));
  EXPECT_EQ(Find("run")->expires_at, std::chrono::system_clock::from_time_t(kExpiration));
  EXPECT_THAT(Found("sso"), HasSubstr("run aws sso login"));
  files_["/home/.aws/sso/cache/a9993e364706816aba3e25717850c26c9cd0d89d.json"] = R"({"accessToken": "t"})";
  responses_["https://portal.sso.eu-west-1.amazonaws.com/federation/credentials?account_id=1&role_name=r"] = {
      200, R"({"roleCredentials": {"accessKeyId": "SSO", "secretAccessKey": "s", "expiration": 1798234980000}})"};
  EXPECT_EQ(Found("sso"), "SSO");
  EXPECT_EQ(Find("sso")->expires_at, std::chrono::system_clock::from_time_t(kExpiration));
}

TEST_F(AwsCredentialsTest, AContainersTokenGoesToNoOtherMachineWithoutTls) {
  for (const char* url : {"http://elsewhere.test/", "http://127.0.0.1.test/", "http://127.0.0.1:1@elsewhere.test/"}) {
    environment_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url;
    EXPECT_THAT(Found(), HasSubstr("must begin with https://"));
  }
  EXPECT_TRUE(requests_.empty());
}

TEST_F(AwsCredentialsTest, AnInstanceAsksForASessionFirstAndUsesNoProxy) {
  const std::string service = "http://instance.test", roles = service + "/latest/meta-data/iam/security-credentials/";
  environment_ = {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", service}};
  responses_ = {
      {service + "/latest/api/token", {200, "session"}}, {roles, {200, "copy\n"}}, {roles + "copy", {200, kRoleJson}}};
  EXPECT_EQ(Found(), "JSON");
  EXPECT_EQ(requests_.front().method, "PUT");
  EXPECT_THAT(requests_.back().headers, Contains(Pair("X-aws-ec2-metadata-token", "session")));
  EXPECT_EQ(requests_.back().proxy, "");
}

TEST_F(AwsCredentialsTest, AnInstanceDoesWithoutASessionUnlessThatIsForbidden) {
  const std::string service = "http://instance.test", roles = service + "/latest/meta-data/iam/security-credentials/";
  environment_ = {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", service}};
  responses_ = {{roles, {401, ""}}, {roles + "copy", {200, kRoleJson}}};
  EXPECT_THAT(Found(), HasSubstr("hop limit"));
  responses_[roles] = {200, "copy"};
  EXPECT_EQ(Found(), "JSON");
  files_["/.aws/config"] = "[default]\nec2_metadata_v1_disabled = true\n";
  EXPECT_THAT(Found(), HasSubstr("hop limit"));
}

TEST_F(AwsCredentialsTest, TheToolOfAwsHandsOutTheKeysOfItsLogin) {
  files_["/home/.aws/config"] = "[profile team's]\nlogin_session = arn:u\n";
  EXPECT_EQ(Found("team's"), "JSON");
  EXPECT_EQ(command_, R"(aws configure export-credentials --format process --profile='team'\''s')");
}

TEST_F(AwsCredentialsTest, StsGetsTheCasAndTheFipsHostOfTheProfile) {
  files_ = {{"/token", "token"}, {"/ca", "certificates"}};
  files_["/home/.aws/config"] =
      "[default]\nrole_arn = r\nweb_identity_token_file = /token\nca_bundle = /ca\nuse_fips_endpoint = true\n";
  for (const auto& [region, host] : std::map<std::string, std::string>{
           {"", "sts-fips.us-east-1"}, {"us-west-2", "sts-fips.us-west-2"}, {"us-gov-west-1", "sts.us-gov-west-1"}}) {
    environment_["AWS_REGION"] = region;
    responses_ = {{absl::StrCat("https://", host, ".amazonaws.com/"), {200, kRoleXml}}};
    EXPECT_EQ(Found(), "ROLE");
    EXPECT_EQ(requests_.back().trusted_certificates, "certificates");
  }
}

}  // namespace
}  // namespace slipstream
