"""Gives each Widget an owned Secret and an unowned ConfigMap. The argument plants a bug; see ../fixtures.ts."""
import base64
import http.client
import json
import os
import ssl
import sys
import time
from datetime import datetime

BUG = sys.argv[1] if len(sys.argv) > 1 else None
LISTING = os.environ.get("LISTING", "cached")
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
SECRETS = "/api/v1/namespaces/default/secrets"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

with open(os.environ["KUBECONFIG"]) as file:
    config = json.load(file)
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": "application/json"}
requests, watches = (http.client.HTTPSConnection(cluster["server"][len("https://"):], context=tls) for _ in range(2))
reported = set()


def call(method, path, body=None, tolerate=404):
    requests.request(method, path, body and json.dumps(body), headers)
    response = requests.getresponse()
    result = json.load(response)
    if response.status == tolerate:
        return None
    if response.status >= 300:
        raise OSError(result["message"])
    return result


def ensure_secret(name, uid):
    if call("GET", f"{SECRETS}?labelSelector=widget%3D{uid}")["items"]:
        return False
    owner = {"apiVersion": "example.com/v1", "kind": "Widget", "name": name, "uid": uid}
    metadata = {"generateName": name + "-", "labels": {"widget": uid}, "ownerReferences": [owner]}
    secret = {"metadata": metadata, "stringData": {"password": os.urandom(8).hex()}}
    try:
        call("POST", SECRETS, secret)
    except OSError:
        if BUG != "blind-retry":
            raise
        requests.close()
        call("POST", SECRETS, secret)
    return True


def reconcile(widget):
    name, uid = widget["metadata"]["name"], widget["metadata"]["uid"]
    if ensure_secret(name, uid) or BUG != "half-created":
        call("POST", CONFIG_MAPS, {"metadata": {"name": name, "labels": {"widget": name}}}, tolerate=409)
    if BUG == "hot-loop":
        time.sleep(0.05)
        call("PUT", f"{WIDGETS}/{name}/status", {**widget, "status": {"seen": datetime.utcnow().isoformat() + "Z"}})
    elif "status" not in widget and uid not in reported:
        if BUG == "dropped-conflict":
            reported.add(uid)
        # The event of the conflicting write brings another attempt.
        call("PUT", f"{WIDGETS}/{name}/status", {**widget, "status": {"phase": "Ready"}}, tolerate=409)


def sync(name):
    widget = call("GET", f"{WIDGETS}/{name}")
    if widget:
        reconcile(widget)
    else:
        call("DELETE", f"{CONFIG_MAPS}/{name}")


def watch(query):
    watches.request("GET", f"{WIDGETS}?watch=1&{query}", None, headers)
    return map(json.loads, watches.getresponse())


def stream_list():
    events, items = watch("sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"), []
    for event in events:
        if event["type"] == "BOOKMARK":
            return {"items": items}, events
        items.append(event["object"])
    raise OSError("the watch ended early")


def list_and_watch():
    cached, events = stream_list() if LISTING == "streamed" else (call("GET", WIDGETS + {"cached": "?resourceVersion=0", "consistent": ""}[LISTING]), None)
    names = {widget["metadata"]["name"] for widget in cached["items"]}
    orphans = {one["metadata"]["name"] for one in call("GET", CONFIG_MAPS + "?labelSelector=widget")["items"]} - names
    for name in orphans:
        if BUG == "trusted-cache":
            call("DELETE", f"{CONFIG_MAPS}/{name}")
        elif BUG != "edge-triggered":
            sync(name)
    for name in names:
        sync(name)
    for event in events or watch(f"resourceVersion={cached['metadata']['resourceVersion']}"):
        if event["type"] == "ERROR":
            return
        if event["type"] != "BOOKMARK":
            sync(event["object"]["metadata"]["name"])


while True:
    try:
        list_and_watch()
    except (OSError, http.client.HTTPException) as error:
        print("listing again:", error, flush=True)
        if "forbidden" in str(error):
            time.sleep(0.1)
    requests.close()
    watches.close()
