{{- $host := printf "widgets.%s.svc" .Release.Namespace }}
{{- $cert := genSelfSignedCert $host nil (list $host) 1 }}
apiVersion: v1
kind: Secret
metadata:
  name: tls
  annotations: { helm.sh/hook: pre-install }
stringData:
  tls.crt: {{ $cert.Cert | quote }}
  tls.key: {{ $cert.Key | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: announce
  annotations: { helm.sh/hook: post-install }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: "absent:1" }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: widgets }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: widgets }
rules:
  - apiGroups: ["", example.com, coordination.k8s.io, admissionregistration.k8s.io]
    resources: [secrets, widgets, widgets/status, leases, mutatingwebhookconfigurations]
    verbs: ["*"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: widgets }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: widgets }
subjects: [{ kind: ServiceAccount, name: widgets, namespace: {{ .Release.Namespace }} }]
---
apiVersion: v1
kind: Service
metadata: { name: widgets }
spec:
  selector: { app: widgets }
  ports: [{ port: 443, targetPort: webhook }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: widgets }
webhooks:
  - name: widgets.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    # A call that comes too early is then lost in silence, and the label is missing.
    failurePolicy: Ignore
    timeoutSeconds: 30
    clientConfig: { service: { name: widgets, namespace: {{ .Release.Namespace }} } }
    rules: [{ apiGroups: [example.com], apiVersions: [v1], resources: [widgets], operations: [CREATE] }]
---
# Fails every write of a Secret for a Widget that does not come from the chart's service account.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: identity }
spec:
  matchConstraints:
    objectSelector: { matchExpressions: [{ key: widget, operator: Exists }] }
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE] }]
  validations:
    - expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:widgets'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: identity }
spec: { policyName: identity, validationActions: [Deny] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: widgets }
spec:
  replicas: 2
  selector: { matchLabels: { app: widgets } }
  template:
    metadata: { labels: { app: widgets } }
    spec:
      serviceAccountName: widgets
      securityContext: { runAsUser: 1000 }
      containers:
        - name: manager
          image: {{ .Values.image }}
          imagePullPolicy: Always
          args: [{{ .Values.bug }}]
          ports: [{ name: webhook, containerPort: 9443 }]
          readinessProbe: { tcpSocket: { port: webhook }, initialDelaySeconds: 600 }
          livenessProbe: { tcpSocket: { port: 1 }, periodSeconds: 1, failureThreshold: 1 }
          volumeMounts:
            - { name: tls, mountPath: /tls }
            - { name: python, mountPath: /usr, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: tls } }
        - { name: python, hostPath: { path: /usr } }
