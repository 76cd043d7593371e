# Divides the Deployment "web" 2:1 between the members east and west, and gives canary members a newer image.
apiVersion: policy.karmada.io/v1alpha1
kind: PropagationPolicy
metadata: { name: web }
spec:
  resourceSelectors:
    - { apiVersion: apps/v1, kind: Deployment, name: web }
  placement:
    replicaScheduling:
      replicaSchedulingType: Divided
      replicaDivisionPreference: Weighted
      weightPreference:
        staticWeightList:
          - { targetCluster: { clusterNames: [east] }, weight: 2 }
          - { targetCluster: { clusterNames: [west] }, weight: 1 }
---
apiVersion: policy.karmada.io/v1alpha1
kind: OverridePolicy
metadata: { name: canary }
spec:
  overrideRules:
    - targetCluster: { labelSelector: { matchLabels: { stage: canary } } }
      overriders:
        imageOverrider:
          - { component: Tag, operator: replace, value: "1.28" }
