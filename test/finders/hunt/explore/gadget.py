"""Runs a Gadget's application. The arguments plant bugs; see ../explore-planted.test.ts."""
import base64
import hashlib
import http.client
import json
import os
import queue
import ssl
import sys
import threading
import time

BUGS = sys.argv[1:]
GADGETS = "/apis/example.com/v1/namespaces/default/gadgets"
STATEFUL_SETS = "/apis/apps/v1/namespaces/default/statefulsets"
CORE = "/api/v1/namespaces/default/"

with open(os.environ["KUBECONFIG"]) as file:
    config = json.load(file)
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": "application/json"}
wakeups = queue.Queue()
due = {}


def connect():
    return http.client.HTTPSConnection(cluster["server"][len("https://"):], context=tls)


def call(method, path, body=None):
    requests.request(method, path, body and json.dumps(body), headers)
    response = requests.getresponse()
    result = json.load(response)
    if response.status >= 300 and response.status != 404:
        raise OSError(result["message"])
    return None if response.status == 404 else result


def put(collection, gadget, body, suffix="", **metadata):
    owner = {"apiVersion": "example.com/v1", "kind": "Gadget", "name": gadget["metadata"]["name"], "uid": gadget["metadata"]["uid"]}
    body = {**body, "metadata": {"name": owner["name"] + suffix, "ownerReferences": [owner], **metadata}}
    if call("GET", f"{collection}/{owner['name']}{suffix}"):
        return call("PUT", f"{collection}/{owner['name']}{suffix}", body)
    return call("POST", collection, body)


def is_due(gadget):
    generation = gadget["metadata"]["generation"]
    if generation not in due:
        due[generation] = time.monotonic() + 2
        threading.Timer(2.05, wakeups.put, [None]).start()
    return time.monotonic() >= due[generation]


def sync_config(gadget, name, spec):
    """Returns a refusal, or None."""
    old = call("GET", f"{CORE}configmaps/{name}")
    data = {"logLevel": spec.get("logLevel", "info"), "zone": spec.get("zone", "any"), "tier": spec.get("tier", "free")}
    if "ignored-field" not in BUGS:
        data["greeting"] = spec.get("greeting", "")
    if spec["mode"] == "cluster":
        data["quorum"] = str(spec.get("quorum", 2))
    replicas = spec.get("replicas", 1)
    data["share"] = str(100 // (replicas if "zero-crash" in BUGS and "image" not in spec else max(replicas, 1)))
    labels = spec.get("labels", {})
    if old and "sticky-labels" in BUGS:
        labels = {**old["metadata"].get("labels", {}), **labels}
    is_new_level = old and old["data"]["logLevel"] != data["logLevel"]
    if "calls-application" in BUGS:
        print(time.time(), "cannot", "set the log level:" if is_new_level else "read metrics:", "dial tcp demo.default.svc:80: connection refused", flush=True)
    if is_new_level and ("create-only" in BUGS or ("on-timer" in BUGS and not is_due(gadget))):
        data["logLevel"] = old["data"]["logLevel"]
    if "token-file" in BUGS:
        token = old["data"]["conf"].split("token=")[1] if old else os.urandom(12).hex()
        data["conf"] = old["data"]["conf"] if old and "stale-token-file" in BUGS else f"level={data['logLevel']}\ntoken={token}"
    refusal = "the zone cannot be changed" if old and old["data"]["zone"] != data["zone"] else None
    if refusal:
        data["zone"] = old["data"]["zone"]
    digest = hashlib.sha1(json.dumps(spec).encode()).hexdigest()
    put(CORE + "configmaps", gadget, {"data": data}, labels=labels, annotations={"example.com/inputs": digest, "example.com/seen": json.dumps(spec)})
    return refusal


def sync_extras(gadget, name, spec):
    length, secret = spec.get("passwordLength", 16), call("GET", f"{CORE}secrets/{name}")
    if not secret or len(base64.b64decode(secret["data"]["password"])) != length:
        put(CORE + "secrets", gadget, {"stringData": {"password": os.urandom(64).hex()[:length]}})
    metrics = spec.get("metrics", {})
    if metrics.get("enabled"):
        put(CORE + "services", gadget, {"spec": {"ports": [{"port": metrics.get("port", 9090)}]}})
    elif "leftover" not in BUGS:
        call("DELETE", f"{CORE}services/{name}")
    if spec.get("cache") and not call("GET", f"{CORE}persistentvolumeclaims/{name}"):
        put(CORE + "persistentvolumeclaims", gadget, {"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})


def sync_pods(gadget, name, spec):
    """Returns whether they are ready."""
    current = call("GET", f"{STATEFUL_SETS}/{name}")
    is_ready = lambda one: one["status"].get("readyReplicas", 0) == one["spec"]["replicas"]
    if "image" not in spec:
        call("DELETE", f"{STATEFUL_SETS}/{name}")
        return True
    if current and "waits-for-ready" in BUGS and not is_ready(current):
        return False
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", "image": spec["image"]}]}}
    replicas = (spec.get("replicas") or 1) if "zero-as-unset" in BUGS else spec.get("replicas", 1)
    policy = current["spec"]["podManagementPolicy"] if current else spec["startOrder"]
    return is_ready(put(STATEFUL_SETS, gadget, {"spec": {"replicas": replicas, "podManagementPolicy": policy, "selector": {"matchLabels": {"app": name}}, "template": pod}}))


def reconcile(gadget):
    metadata, spec = gadget["metadata"], gadget["spec"]
    name = metadata["name"]
    if "deletionTimestamp" in metadata:
        if spec.get("keepBackup"):
            put(CORE + "configmaps", gadget, {}, suffix="-backup", ownerReferences=[])
        return call("PUT", f"{GADGETS}/{name}", {**gadget, "metadata": {**metadata, "finalizers": []}})
    if "finalizers" not in metadata:
        return call("PUT", f"{GADGETS}/{name}", {**gadget, "metadata": {**metadata, "finalizers": ["example.com/backup"]}})
    if spec.pop("triggerBackup", False):
        put(CORE + "configmaps", gadget, {}, suffix="-backup")
        return call("PUT", f"{GADGETS}/{name}", gadget)
    refusal = sync_config(gadget, name, spec)
    pods = call("GET", f"{STATEFUL_SETS}/{name}")
    if pods and pods["spec"]["podManagementPolicy"] != spec["startOrder"] and "silent-policy" not in BUGS:
        refusal = "the start order cannot be changed"
    sync_extras(gadget, name, spec)
    old = gadget.get("status", {})
    status = {
        "phase": "Ready" if sync_pods(gadget, name, spec) else "Pending",
        "message": refusal or "",
        "greeting": spec.get("greeting", ""),
        "observedGeneration": metadata["generation"],
        "updates": old.get("updates", 0) + (old.get("observedGeneration") != metadata["generation"]),
    }
    call("PUT", f"{GADGETS}/{name}/status", {**gadget, "status": status})


def watch(path):
    while True:
        try:
            connection = connect()
            connection.request("GET", path + "?watch=1", None, headers)
            for _ in connection.getresponse():
                wakeups.put(None)
        except (OSError, http.client.HTTPException):
            pass


requests = connect()
for collection in GADGETS, STATEFUL_SETS:
    threading.Thread(target=watch, args=[collection], daemon=True).start()
while True:
    wakeups.get()
    while not wakeups.empty():
        wakeups.get()
    try:
        for item in call("GET", GADGETS)["items"]:
            reconcile(item)
    except (OSError, http.client.HTTPException) as error:
        print("retrying:", error, flush=True)
        requests.close()
        threading.Timer(0.05, wakeups.put, [None]).start()
