"""A small client for S3, with AWS Signature Version 4."""

import functools
import hashlib
import hmac
import time

from .http import HOST, Http

REGION = "testbed"
UNSIGNED = "UNSIGNED-PAYLOAD"


class S3(Http):
    def __init__(self, port, key_id, secret):
        super().__init__(port)
        self.key_id = key_id
        self.secret = secret

    def headers(self, method, path):
        """Returns the signed headers for a request. `path` must already be URL-safe."""
        stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        signed = {"host": HOST, "x-amz-content-sha256": UNSIGNED, "x-amz-date": stamp}
        names = ";".join(signed)
        lines = [f"{name}:{value}" for name, value in signed.items()]
        request = "\n".join([method, path, "", *lines, "", names, UNSIGNED])

        scope = f"{stamp[:8]}/{REGION}/s3/aws4_request"
        digest = hashlib.sha256(request.encode()).hexdigest()
        parts = [*scope.split("/"), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{digest}"]
        signature = functools.reduce(sign, parts, f"AWS4{self.secret}".encode()).hex()

        fields = f"Credential={self.key_id}/{scope},SignedHeaders={names},Signature={signature}"
        return signed | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}


def sign(key, text):
    return hmac.digest(key, text.encode(), "sha256")
