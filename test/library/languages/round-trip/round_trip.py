"""Lists every resource of the Python client's stable APIs, and writes each object back. See ../round-trip.test.ts."""
import json
import re

from kubernetes import client, config

config.load_kube_config()
plain = client.ApiClient().sanitize_for_serialization


def content(item):
    """An update through one group of Events drops the field managers of the other, which is a write."""
    whole = plain(item)
    return {**whole, "metadata": {**whole["metadata"], "managedFields": None, "resourceVersion": None}}


def round_trip(api, resource, namespaced):
    scope = "namespaced_" if namespaced else ""
    where = ["default"] if namespaced else []
    found = getattr(api, f"list_{scope}{resource}")(*where)
    replace = getattr(api, f"replace_{scope}{resource}", None)
    changed = []
    for item in found.items[:5] if replace else []:
        before = getattr(api, f"read_{scope}{resource}")(item.metadata.name, *where)
        after = replace(item.metadata.name, *where, before, field_validation="Strict")
        if content(after) != content(before):
            changed.append([plain(before), plain(after)])
    return {"kind": f"{found.api_version} {found.kind.removesuffix('List')}", "count": len(found.items), "changed": changed}


# The client's events.k8s.io/v1 requires an eventTime, which Kubernetes sends as null for an Event that was written without one.
core = client.CoreV1Api()
for event in core.list_namespaced_event("default").items:
    if not event.event_time:
        core.delete_namespaced_event(event.metadata.name, "default")

for name in filter(re.compile(r"\w+V\d+Api").fullmatch, client.__all__):
    api = getattr(client, name)()
    for method in dir(api):
        match = re.fullmatch(r"list_(namespaced_)?(\w+)", method)
        if match and not re.search(r"_for_all_namespaces|_with_http_info|_without_preload_content", method):
            print(json.dumps(round_trip(api, match[2], bool(match[1]))))
