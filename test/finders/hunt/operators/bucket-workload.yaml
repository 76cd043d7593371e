# The workload of bucket.mjs. The first patch changes the bucket's settings, and the second replaces its access key.
- apply:
    apiVersion: example.com/v1
    kind: Bucket
    metadata: { name: photos }
    spec: { tags: { team: red }, access: read }
- { patch: bucket/photos, merge: { spec: { tags: { team: blue }, versioning: true } } }
- { patch: bucket/photos, merge: { spec: { access: write } } }
- delete: bucket/photos
