"""Copies the value of the ConfigMap "source" into "copy". Arguments: a behaviour, and a file that gets a line for each process."""
import base64
import http.client
import json
import os
import ssl
import sys
import time

BEHAVIOUR, LOG = sys.argv[1:3]
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

with open(os.environ["KUBECONFIG"]) as file:
    config = json.load(file)
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": "application/apply-patch+yaml"}


def send(method, path, body=None):
    connection = http.client.HTTPSConnection(cluster["server"][len("https://"):], context=tls)
    connection.request(method, CONFIG_MAPS + path, body and json.dumps(body), headers)
    return connection.getresponse()


def apply(name, value):
    send("PATCH", f"/{name}?fieldManager=follower", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"value": value}}).read()


def log(text):
    with open(LOG, "a") as file:
        file.write(text)


def reconcile(value):
    if BEHAVIOUR == "trusts-draft" and send("GET", "/draft").status == 200:
        return
    apply("draft", value)
    apply("copy", seen if BEHAVIOUR == "remembers" else value)


log("\n")
seen = ""
for line in send("GET", "?watch=1&fieldSelector=metadata.name%3Dsource"):
    value = json.loads(line)["object"]["data"]["value"]
    log(value)
    seen += value
    if BEHAVIOUR == "always-misses-application":
        print("repair: dial tcp db.default.svc:5433: connection refused", flush=True)
    try:
        if BEHAVIOUR == "needs-application" and value == "c":
            raise OSError()
        reconcile(value)
    except OSError:
        if BEHAVIOUR.endswith("application"):
            print("repair: dial tcp db.default.svc:5432: connection refused", flush=True)
            continue
        if BEHAVIOUR in ("half-retries", "finishes-slowly"):
            apply("draft", value)
        if BEHAVIOUR in ("gives-up", "half-retries") or (BEHAVIOUR == "retries-if-it-saw-a" and "a" not in seen):
            continue
        time.sleep({"retries-late": 3, "retries-slowly": 8, "finishes-slowly": 8}.get(BEHAVIOUR, 0))
        reconcile(value)
        if BEHAVIOUR == "hangs-after-b" and value == "b":
            time.sleep(600)
