# The point at which a hunt found each planted bug.
half-created: { fault: crash-after, change: 1, request: create secrets, occurrence: 1 }
blind-retry: { fault: lost-response, change: 1, request: create secrets, occurrence: 1 }
dropped-conflict: { fault: conflict, change: 1, request: update widgets.example.com/status, object: default/demo, occurrence: 1 }
trusted-cache: { fault: stale-view, change: 2, resources: all }
edge-triggered: { fault: missed-event, change: 2, through: 2 }
cached-count: { fault: lagging-cache, change: 1, request: create pods, occurrence: 1, resource: pods }
logged-error: { fault: api-error, change: 1, request: update widgets.example.com/status, object: default/demo, occurrence: 1, code: 429 }
final-429: { fault: api-error, change: 1, request: get widgets.example.com, object: default/demo, occurrence: 1, code: 429 }
error-as-absent: { fault: api-error, change: 1, request: get secrets, object: default/demo, occurrence: 1, code: 500 }
ignored-deletion: { fault: drift, change: 1, object: Secret default/demo }
late-generation: { fault: early-change, change: 1, request: create secrets, occurrence: 1 }
skip-in-rollout: { fault: unready-pods, change: 1 }
split-password: { fault: crash-after, change: 1, request: create secrets, occurrence: 1 }
