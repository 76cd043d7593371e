"""Mirrors the ConfigMap "source" into "mirror". Arguments: a behaviour, and a directory for what outlives the process."""
import base64
import http.client
import json
import os
import ssl
import sys
import threading
import time

BEHAVIOUR, DIRECTORY = sys.argv[1:3]
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

with open(os.environ["KUBECONFIG"]) as file:
    config = json.load(file)
cluster = config["clusters"][0]["cluster"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
headers = {"Authorization": "Bearer " + config["users"][0]["user"]["token"], "Content-Type": "application/json"}


def send(method, path, body=None):
    connection = http.client.HTTPSConnection(cluster["server"][len("https://"):], context=tls)
    connection.request(method, path, body and json.dumps(body), headers)
    return connection.getresponse()


def count(name):
    """How often this has been called with the name during the hunt."""
    with open(os.path.join(DIRECTORY, name), "a") as file:
        file.write(".")
        return file.tell()


def create(path, name, **fields):
    send("POST", path, {"metadata": {"name": name}, **fields}).read()


def template(name, env, **spec):
    container = {"name": "main", "image": "nginx", "env": [{"name": key, "value": "$(A)" if key == "B" else "1"} for key in env]}
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container], "terminationGracePeriodSeconds": 0, **spec}}


def create_workloads(is_restarted):
    for kind in ["deployments", "replicasets", "statefulsets", "daemonsets"]:
        env = "A" if is_restarted and BEHAVIOUR == "wrong-workloads" else "AB"
        create(f"/apis/apps/v1/namespaces/default/{kind}", kind, spec={"selector": {"matchLabels": {"app": kind}}, "template": template(kind, env)})
    job = {"template": template("job", env, restartPolicy="Never")}
    create("/apis/batch/v1/namespaces/default/jobs", "job", spec=job)
    create("/apis/batch/v1/namespaces/default/cronjobs", "cron", spec={"schedule": "* * * * *", "jobTemplate": {"spec": job}})


def reconcile(is_restarted):
    if BEHAVIOUR == "unreached" and count("runs") > 3:
        return
    if BEHAVIOUR == "fails-once" and is_restarted and count("restarts") == 1:
        return
    if BEHAVIOUR == "crash-loop" and is_restarted:
        # The first life is the shortest, and each is longer than the one before.
        life = count(listed["items"][0]["metadata"]["uid"])
        threading.Timer([0, 0.2, 0.4, 0.6, 0.6][min(life, 5) - 1], os._exit, [1]).start()
    if BEHAVIOUR == "slow-crash-loop" and is_restarted:
        threading.Timer(0.7, os._exit, [1]).start()
    if BEHAVIOUR == "starved" and is_restarted:
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        os.fork() and os.fork()
        while True:
            pass
    create(CONFIG_MAPS, "mirror")
    while BEHAVIOUR == "heartbeat":
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        send("PUT", CONFIG_MAPS + "/mirror", {"metadata": {"name": "mirror"}, "data": {"at": now}}).read()
        time.sleep(2.5 if is_restarted else 600)
    if BEHAVIOUR.endswith("workloads"):
        create_workloads(is_restarted)
    if BEHAVIOUR == "random-pod":
        metadata = {"generateName": "mirror-", "labels": {"index": "1" if is_restarted and count("restarts") <= 2 else "0"}}
        send("POST", "/api/v1/namespaces/default/pods", {**template("mirror", "A"), "metadata": metadata}).read()
    if BEHAVIOUR == "slow-pod":
        metadata = {"name": "mirror", "annotations": {"troupe.dev/start-seconds": "2" if count("runs") == 2 else "0"}}
        send("POST", "/api/v1/namespaces/default/pods", {**template("mirror", "A"), "metadata": metadata}).read()
    if BEHAVIOUR.endswith("order"):
        is_swapped = is_restarted and (BEHAVIOUR == "wrong-order" or count("restarts") <= 2)
        create("/api/v1/namespaces/default/podtemplates", "mirror", template=template("mirror", "BA" if is_swapped else "AB"))


listed = json.load(send("GET", CONFIG_MAPS + "?fieldSelector=metadata.name%3Dsource"))
if listed["items"]:
    reconcile(True)
for line in send("GET", f"{CONFIG_MAPS}?watch=1&fieldSelector=metadata.name%3Dsource&resourceVersion={listed['metadata']['resourceVersion']}"):
    reconcile(False)
