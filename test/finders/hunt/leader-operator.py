"""
Gives each Widget a Secret while it holds a Lease. It reads only a pod's environment, and serves a webhook if it has a certificate.
The argument plants a bug: "zombie" goes on after losing the Lease, and "early-cache" lists Secrets before it has won it.
"""
import base64
import http.client
import http.server
import json
import os
import ssl
import sys
import threading
import time

BUG = sys.argv[1] if len(sys.argv) > 1 else None
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount/"
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
SECRETS = "/api/v1/namespaces/default/secrets"
LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{open(ACCOUNT + 'namespace').read()}/leases"
ME = os.urandom(4).hex()

tls = ssl.create_default_context(cafile=ACCOUNT + "ca.crt")
local = threading.local()


def send(connection, method, path, body=None):
    kind = "application/json-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": "Bearer " + open(ACCOUNT + "token").read(), "Content-Type": kind}
    connection.request(method, path, body and json.dumps(body), headers)
    return connection.getresponse()


def connect():
    host = os.environ.get("API_HOST") or f"{os.environ['KUBERNETES_SERVICE_HOST']}:{os.environ['KUBERNETES_SERVICE_PORT']}"
    return http.client.HTTPSConnection(host, context=tls)


def call(method, path, body=None):
    """None for 404 and 409."""
    connection = vars(local).pop("connection", None) or connect()
    response = send(connection, method, path, body)
    result = json.load(response)
    local.connection = connection
    if response.status >= 300 and response.status not in (404, 409):
        raise OSError(result["message"])
    return result if response.status < 300 else None


def retried(work):
    while True:
        try:
            return work()
        except (OSError, http.client.HTTPException) as error:
            print("trying again:", error, flush=True)
            time.sleep(0.05)


def hold_lease():
    """It never takes an expired Lease, so that a slow machine causes no election."""
    lease = call("GET", LEASES + "/widgets")
    spec = {"holderIdentity": ME, "leaseDurationSeconds": 1}
    if not lease:
        return call("POST", LEASES, {"metadata": {"name": "widgets"}, "spec": spec})
    return lease["spec"]["holderIdentity"] == ME


def renew():
    while retried(hold_lease):
        time.sleep(0.2)
    if BUG != "zombie":
        # Like client-go, it finishes some work after it could have known.
        for widget in call("GET", WIDGETS)["items"]:
            call("PUT", f"{WIDGETS}/{widget['metadata']['name']}/status", widget)
        os._exit(1)


def owners():
    return {one["metadata"]["labels"]["widget"] for one in call("GET", SECRETS + "?labelSelector=widget")["items"]}


def sync(name):
    widget = call("GET", f"{WIDGETS}/{name}")
    if not widget:
        return
    uid = widget["metadata"]["uid"]
    if uid not in (cached if BUG == "early-cache" else owners()):
        owner = {"apiVersion": "example.com/v1", "kind": "Widget", "name": name, "uid": uid}
        call("POST", SECRETS, {"metadata": {"generateName": name + "-", "labels": {"widget": uid}, "ownerReferences": [owner]}})
        cached.add(uid)
    if "status" not in widget:
        call("PUT", f"{WIDGETS}/{name}/status", {**widget, "status": {"phase": "Ready"}})


def list_and_watch():
    for event in map(json.loads, send(connect(), "GET", WIDGETS + "?watch=1")):
        if event["type"] == "ERROR":
            return
        sync(event["object"]["metadata"]["name"])


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        patch = json.dumps([{"op": "add", "path": "/metadata/labels", "value": {"seen-by": os.environ["SEEN_BY"]}}])
        response = {"uid": review.pop("request")["uid"], "allowed": True, "patchType": "JSONPatch"}
        body = json.dumps({**review, "response": {**response, "patch": base64.b64encode(patch.encode()).decode()}}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def serve_webhook():
    """It listens late, and the operator puts its CA into its own webhook configuration."""
    path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/widgets"
    ca = base64.b64encode(open("/tls/tls.crt", "rb").read()).decode()
    while not retried(lambda: call("PATCH", path, [{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": ca}])):
        time.sleep(0.1)
    time.sleep(0.5)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("/tls/tls.crt", "/tls/tls.key")
    server = http.server.ThreadingHTTPServer(("", 9443), Webhook)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if os.path.exists("/tls"):
    threading.Thread(target=serve_webhook, daemon=True).start()
cached = retried(owners)
while not retried(hold_lease):
    time.sleep(0.1)
print("leading as uid", os.getuid(), flush=True)
threading.Thread(target=renew, daemon=True).start()
while True:
    retried(list_and_watch)
