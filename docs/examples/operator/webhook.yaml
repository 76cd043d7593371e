apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: websites }
webhooks:
  - name: websites.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: default, name: website-operator, path: /validate } }
    rules: [{ apiGroups: [example.com], apiVersions: [v1], resources: [websites], operations: [CREATE, UPDATE] }]
