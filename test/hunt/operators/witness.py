"""A correct operator that prints what it sees. While it holds a Lease, it gives the ConfigMap "source" a Secret and a pod."""
import base64
import http.client
import json
import os
import queue
import signal
import ssl
import threading
import time

API = "/api/v1/namespaces/default/"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
config = json.load(open(os.environ["KUBECONFIG"]))
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
local, wakes = threading.local(), queue.Queue()


def log(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def send(method, path, body=None):
    local.connection = getattr(local, "connection", None) or http.client.HTTPSConnection(cluster["server"][8:], context=tls)
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": kind}
    local.connection.request(method, path, body and json.dumps(body), headers)
    return local.connection.getresponse()


def call(method, path, body=None):
    response = send(method, path, body)
    result = json.load(response)
    if response.status >= 300 and response.status != 404:
        raise OSError(f"{method} {response.status}")
    return result if response.status < 300 else None


def retried(work, *args):
    while True:
        try:
            return work(*args)
        except (OSError, http.client.HTTPException) as error:
            log(work.__name__, "failed:", error)
            local.connection = None
            time.sleep(0.05)


def leads():
    me = str(os.getpid())
    lease = {"metadata": {"name": "witness"}, "spec": {"holderIdentity": me, "leaseDurationSeconds": 1}}
    return (call("GET", LEASES + "/witness") or call("POST", LEASES, lease))["spec"]["holderIdentity"] == me


def version(one):
    return one and one["metadata"]["labels"]["v"]


def watch(resource):
    path = f"{API}{resource}?labelSelector=v&resourceVersion="
    listed = call("GET", path + "0")
    log("listed", resource, *map(version, listed["items"]))
    wakes.put(None)
    for event in map(json.loads, send("GET", f"{path}{listed['metadata']['resourceVersion']}&watch=1")):
        if event["type"] == "ERROR":
            raise OSError(event["object"]["code"])
        log(event["type"], resource, version(event["object"]))
        wakes.put(None)
    raise OSError("ended")


def reconcile():
    source = call("GET", API + "configmaps/source")
    if not source:
        return
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "source", "uid": source["metadata"]["uid"]}
    secret, pod = call("GET", API + "secrets/copy"), call("GET", API + "pods/copy")
    if not secret:
        log("creating")
        secret = call("POST", API + "secrets", {"metadata": {"name": "copy", "labels": {"v": version(source)}, "ownerReferences": [owner]}})
        log("created", version(secret), "for", version(call("GET", API + "configmaps/source")))
    elif version(secret) != version(source):
        log("updating, pod on", pod and pod["spec"].get("nodeName"))
        secret["metadata"]["labels"]["v"] = version(source)
        call("PUT", API + "secrets/copy", secret)
    if "annotations" not in secret["metadata"]:
        # This only looks like a conditional write.
        call("PATCH", API + "secrets/copy", {"metadata": {"annotations": {"resourceVersion": "none"}}})
    if not pod:
        call("POST", API + "pods", {"metadata": {"name": "copy"}, "spec": {"containers": [{"name": "main", "image": "nginx"}]}})


def on_continue(*_):
    log("continued, leads:", retried(leads))
    os._exit(1)


def work():
    while True:
        wakes.get()
        retried(reconcile)


while not retried(leads):
    time.sleep(0.1)
log("leading with secret", version(retried(call, "GET", API + "secrets/copy")))
signal.signal(signal.SIGCONT, on_continue)
for args in ((watch, "configmaps"), (watch, "secrets"), (work,)):
    threading.Thread(target=retried, args=args, daemon=True).start()
while True:
    time.sleep(0.1)
