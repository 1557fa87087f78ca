"""Signs as AWS's own libraries do, at a given time. Reads a JSON list of jobs from stdin, and prints the list of their results."""

import datetime
import json
import sys
from unittest import mock

import botocore.auth
from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials


def sign(job):
    keys = Credentials(*job["keys"])
    if job["what"] == "token":
        with mock.patch.object(MSKAuthTokenProvider, "__get_user_agent__", lambda: job["agent"]):
            return getattr(MSKAuthTokenProvider, "__construct_auth_token")(job["region"], keys)[0]
    if job["what"] == "document":
        request = AWSRequest("GET", f"https://{job['host']}/", params={"Action": "kafka-cluster:Connect"})
        botocore.auth.SigV4QueryAuth(keys, "kafka-cluster", job["region"], expires=900).add_auth(request)
        return request.url
    request = AWSRequest("POST", job["url"], {"Content-Type": job["type"]}, job["body"])
    botocore.auth.SigV4Auth(keys, "sts", job["region"]).add_auth(request)
    return request.headers["Authorization"]


def sign_then(job):
    then = datetime.datetime.strptime(job["time"] + "+0000", "%Y%m%dT%H%M%SZ%z")
    with mock.patch.object(botocore.auth, "get_current_datetime", lambda **_: then):
        return sign(job)


print(json.dumps([sign_then(job) for job in json.load(sys.stdin)]))
