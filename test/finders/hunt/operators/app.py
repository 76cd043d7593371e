"""Gives each Widget a password, a ConfigMap that contains it, pods, and a bucket in $CLOUD. The argument plants a bug; see ../fixtures.ts."""
import base64
import http.client
import json
import os
import queue
import ssl
import sys
import threading
import time

BUG = sys.argv[1] if len(sys.argv) > 1 else None
CLOUD = os.environ.get("CLOUD")
STAMPS_UPDATES = os.environ.get("STAMPS_UPDATES")
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
SECRETS, CONFIG_MAPS, PODS = ("/api/v1/namespaces/default/" + plural for plural in ["secrets", "configmaps", "pods"])

with open(os.environ["KUBECONFIG"]) as file:
    config = json.load(file)
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": "application/json"}
caches, work, passwords, local = {}, queue.Queue(), {}, threading.local()
# Only cached-count sets it. That bug is to take any update for the expected pod, and then to count the pods in the cache.
expecting_pod = threading.Event()


class ApiError(OSError):
    pass


def send(method, path, body=None):
    if not hasattr(local, "connection"):
        local.connection = http.client.HTTPSConnection(cluster["server"][len("https://"):], context=tls)
    local.connection.request(method, path, body and json.dumps(body), headers)
    response = local.connection.getresponse()
    if response.status >= 300:
        raise ApiError(response.status, json.load(response)["message"])
    return response


def call(method, path, body=None):
    try:
        return json.load(send(method, path, body))
    except ApiError as error:
        if error.errno != 404:
            raise


def inform(path):
    """Keeps a cache of one resource, and queues the Widget that each event concerns."""
    def enqueue(item):
        work.put(item["metadata"].get("labels", {}).get("widget", item["metadata"]["name"]))

    selector = "" if path == WIDGETS else "&labelSelector=widget"
    while True:
        try:
            listed = call("GET", f"{path}?resourceVersion=0{selector}")
            old, caches[path] = caches.get(path, {}), {item["metadata"]["name"]: item for item in listed["items"]}
            for item in [*old.values(), *listed["items"]]:
                enqueue(item)
            for event in map(json.loads, send("GET", f"{path}?watch=1&resourceVersion={listed['metadata']['resourceVersion']}{selector}")):
                if event["type"] == "ERROR":
                    break
                item = event["object"]
                others = {name: one for name, one in caches[path].items() if name != item["metadata"]["name"]}
                caches[path] = others if event["type"] == "DELETED" else {**others, item["metadata"]["name"]: item}
                if path == PODS or (path != WIDGETS and event["type"] == "MODIFIED"):
                    expecting_pod.clear()
                if not (BUG == "ignored-deletion" and event["type"] == "DELETED"):
                    enqueue(item)
        except (OSError, http.client.HTTPException):
            if BUG == "empty-after-error" and path == SECRETS and path not in caches:
                caches[path] = {}
                return
            time.sleep(0.02)
        local.connection.close()


def owned(widget, **metadata):
    name, uid = widget["metadata"]["name"], widget["metadata"]["uid"]
    owner = {"apiVersion": "example.com/v1", "kind": "Widget", "name": name, "uid": uid}
    return {"labels": {"widget": name, "uid": uid}, "ownerReferences": [owner], **metadata}


def ensure_password(widget):
    name, uid = widget["metadata"]["name"], widget["metadata"]["uid"]
    try:
        secret = call("GET", f"{SECRETS}/{name}")
    except ApiError:
        if BUG != "error-as-absent":
            raise
        secret = passwords[uid] = None
    is_forgotten = BUG == "new-password" or (BUG == "empty-after-error" and name not in caches[SECRETS])
    if secret and not (is_forgotten and uid not in passwords):
        stored = base64.b64decode(secret["data"]["password"]).decode()
        return passwords.get(uid, os.urandom(8).hex()) if BUG == "split-password" else stored
    password = passwords[uid] = os.urandom(8).hex()
    print("the new password is", password, flush=True)
    body = {"metadata": owned(widget, name=name), "stringData": {"password": password}}
    call("PUT", f"{SECRETS}/{name}", body) or call("POST", SECRETS, body)
    return password


def ensure_config(widget, password):
    name = widget["metadata"]["name"]
    body = {"metadata": owned(widget, name=name), "data": {"color": widget["spec"]["color"], "url": f"db://app:{password}@{name}"}}
    current = call("GET", f"{CONFIG_MAPS}/{name}")
    if not current:
        call("POST", CONFIG_MAPS, body)
    elif current["data"] != body["data"] and BUG not in ["create-only", "split-password"]:
        if STAMPS_UPDATES:
            body["metadata"]["annotations"] = {"updatedAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
        call("PUT", f"{CONFIG_MAPS}/{name}", body)


def list_pods(widget):
    uid = widget["metadata"]["uid"]
    pods = caches[PODS].values() if BUG == "cached-count" else call("GET", f"{PODS}?labelSelector=uid%3D{uid}")["items"]
    return [pod for pod in pods if pod["metadata"]["labels"]["uid"] == uid and "deletionTimestamp" not in pod["metadata"]]


def ensure_pods(widget, pods):
    spec = {"containers": [{"name": "main", "image": "nginx"}], "terminationGracePeriodSeconds": 0}
    for _ in range(widget["spec"].get("replicas", 0) - len(pods)):
        if BUG == "cached-count":
            expecting_pod.set()
        call("POST", PODS, {"metadata": owned(widget, generateName=widget["metadata"]["name"] + "-"), "spec": spec})
    for pod in pods[widget["spec"].get("replicas", 0):]:
        call("DELETE", f"{PODS}/{pod['metadata']['name']}")


def reconcile(name):
    widget = call("GET", f"{WIDGETS}/{name}")
    if not widget or expecting_pod.is_set():
        return
    status, generation = widget.get("status", {}), widget["metadata"]["generation"]
    pods = list_pods(widget) if "replicas" in widget["spec"] else []
    is_rolling = any(pod["status"]["phase"] != "Running" for pod in pods)
    is_done = status.get("observedGeneration") == generation
    if not (BUG in ["late-generation", "skip-in-rollout"] and is_done) and not (BUG == "skip-in-rollout" and is_rolling):
        ensure_config(widget, ensure_password(widget))
        ensure_pods(widget, pods)
    if CLOUD and not status:
        open(os.path.join(CLOUD, os.urandom(8).hex() if BUG == "double-bucket" else widget["metadata"]["uid"]), "w").close()
    if BUG == "late-generation":
        widget = call("GET", f"{WIDGETS}/{name}")
    phase = "Rolling" if BUG == "skip-in-rollout" and (is_rolling or not pods) else "Ready"
    wanted = {"observedGeneration": widget["metadata"]["generation"], "phase": phase}
    if status != wanted:
        try:
            call("PUT", f"{WIDGETS}/{name}/status", {**widget, "status": wanted})
        except ApiError:
            if BUG != "logged-error":
                raise


for path in [WIDGETS, SECRETS, CONFIG_MAPS, PODS]:
    threading.Thread(target=inform, args=[path], daemon=True).start()
while len(caches) < 4:
    time.sleep(0.005)
while True:
    name = work.get()
    try:
        reconcile(name)
    except (OSError, http.client.HTTPException) as error:
        print("reconcile failed:", error, flush=True)
        local.connection.close()
        if not (BUG == "final-429" and getattr(error, "errno", 0) == 429):
            time.sleep(0.01)
            work.put(name)
