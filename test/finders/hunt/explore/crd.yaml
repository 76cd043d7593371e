apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gadgets.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Gadget, plural: gadgets }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            status: { type: object, x-kubernetes-preserve-unknown-fields: true }
            spec:
              type: object
              properties:
                image: { type: string, minLength: 1 }
                replicas: { type: integer, minimum: 0, maximum: 100 }
                greeting: { type: string }
                labels: { type: object, additionalProperties: { type: string } }
                logLevel: { type: string, enum: [info, debug] }
                mode: { type: string, enum: [single, cluster], default: single }
                quorum: { type: integer, minimum: 1 }
                passwordLength: { type: integer, minimum: 8, maximum: 64 }
                keepBackup: { type: boolean }
                cache: { type: boolean }
                triggerBackup: { type: boolean }
                startOrder: { type: string, enum: [OrderedReady, Parallel], default: OrderedReady }
                zone: { type: string, pattern: "^[a-z]{2}-[A-Z]$" }
                tier:
                  type: string
                  x-kubernetes-validations: [{ rule: self == oldSelf }]
                metrics:
                  type: object
                  properties:
                    enabled: { type: boolean }
                    port: { type: integer, minimum: 1, maximum: 65535 }
