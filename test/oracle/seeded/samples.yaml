# A valid object of every kind, by title. Each case replaces NAME and ADDRESS with values of its own. metadata.name defaults to NAME.
# Webhooks, policies and flow schemas select nothing that exists, so that they do not affect other cases.
config-map:
  apiVersion: v1
  kind: ConfigMap
  metadata:
    labels: { tier: web }
    annotations: { example.com/note: text }
    finalizers: [example.com/keep]
    ownerReferences: [{ apiVersion: v1, kind: Secret, name: owner, uid: one, controller: true }]
  data: { a: one, b: two }
  binaryData: { c: AQI= }
secret: { apiVersion: v1, kind: Secret, data: { a: AQI= }, stringData: { b: two } }
secret-docker: { apiVersion: v1, kind: Secret, type: kubernetes.io/dockerconfigjson, immutable: true, data: { .dockerconfigjson: e30= } }
service-account: { apiVersion: v1, kind: ServiceAccount, secrets: [{ name: a }], imagePullSecrets: [{ name: b }] }
namespace:
  apiVersion: v1
  kind: Namespace
  metadata: { labels: { pod-security.kubernetes.io/warn: baseline } }
  spec: { finalizers: [example.com/keep] }
  status:
    phase: Active
    conditions:
      &conditions [{ type: Checked, status: "True", reason: Done, message: done, lastTransitionTime: &time "2001-02-03T04:05:06Z" }]
node:
  apiVersion: v1
  kind: Node
  spec:
    { podCIDR: 10.1.0.0/24, podCIDRs: [10.1.0.0/24, "fd00::/64"], providerID: sample, taints: [{ key: a, value: b, effect: NoExecute }] }
  status:
    capacity: { cpu: "2", pods: "10" }
    conditions: *conditions
    addresses: [{ type: InternalIP, address: 127.0.0.1 }]
    images: [{ names: [app], sizeBytes: 5 }]
    nodeInfo: { architecture: arm64 }
pod:
  apiVersion: v1
  kind: Pod
  spec:
    serviceAccountName: default
    automountServiceAccountToken: false
    activeDeadlineSeconds: 60
    initContainers: [{ name: side, image: side, restartPolicy: Always }]
    containers:
      - name: app
        image: app:1
        args: [run]
        ports: [{ name: web, containerPort: 80, hostPort: 80 }]
        env:
          - { name: A, value: a }
          - { name: B, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          - { name: C, valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: 1Ki } } }
          - { name: D, valueFrom: { secretKeyRef: { name: a, key: b } } }
        envFrom: [{ configMapRef: { name: a } }]
        resources: { requests: { cpu: 500m }, limits: { cpu: "1", memory: 1Gi, example.com/gpu: "1" }, claims: [{ name: gpu }] }
        resizePolicy: [{ resourceName: cpu, restartPolicy: NotRequired }]
        livenessProbe: { grpc: { port: 81 } }
        readinessProbe: { httpGet: { port: web, httpHeaders: [{ name: A, value: b }] } }
        lifecycle: { preStop: { sleep: { seconds: 1 } } }
        securityContext: { runAsUser: 5, capabilities: { drop: [ALL] }, appArmorProfile: { type: Localhost, localhostProfile: a } }
    resourceClaims: [{ name: gpu, resourceClaimTemplateName: gpu }]
    securityContext: { supplementalGroups: [5], sysctls: [{ name: kernel.msgmax, value: "1" }], seccompProfile: { type: RuntimeDefault } }
    dnsConfig: { nameservers: [127.0.0.1], searches: [a.test], options: [{ name: ndots, value: "1" }] }
    hostAliases: [{ ip: 127.0.0.1, hostnames: [a] }]
    readinessGates: [{ conditionType: Checked }]
  status:
    phase: Running
    conditions: *conditions
    podIP: 10.1.0.2
    podIPs: [{ ip: 10.1.0.2 }]
    hostIP: 127.0.0.1
    hostIPs: [{ ip: 127.0.0.1 }]
    containerStatuses: [{ name: app, image: app, imageID: a, ready: true, restartCount: 1, state: { running: { startedAt: *time } } }]
    resourceClaimStatuses: [{ name: gpu, resourceClaimName: a }]
pod-scheduling:
  apiVersion: v1
  kind: Pod
  metadata: { labels: &labels { app: a } }
  spec:
    automountServiceAccountToken: false
    containers: &containers [{ name: app, image: "app:1" }]
    os: { name: linux }
    resources: { limits: { cpu: "1" } }
    schedulingGates: [{ name: a }]
    nodeSelector: { zone: a }
    tolerations: &tolerations [{ key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 5 }]
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: zone
        whenUnsatisfiable: DoNotSchedule
        labelSelector: &selector { matchLabels: *labels, matchExpressions: [{ key: tier, operator: NotIn, values: [db] }] }
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: &nodes
          nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: In, values: [a] }] }]
        preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 1, preference: { matchFields: [{ key: metadata.name, operator: In, values: [a] }] } }
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          [{ topologyKey: zone, labelSelector: *selector, namespaces: [a], matchLabelKeys: [b] }]
pod-template:
  apiVersion: v1
  kind: PodTemplate
  template:
    spec:
      containers: [{ name: app, image: app, volumeMounts: [{ name: a, mountPath: /a }], volumeDevices: [{ name: b, devicePath: /b }] }]
      volumes:
        - { name: a, emptyDir: {} }
        - { name: b, persistentVolumeClaim: { claimName: a } }
        - { name: c, secret: { secretName: a, items: [{ key: a, path: a }] } }
        - name: d
          projected:
            sources:
              - serviceAccountToken: { path: a }
              - configMap: { name: a, items: [{ key: b, path: b }] }
              - downwardAPI: { items: [{ path: c, fieldRef: { fieldPath: metadata.name } }] }
        - {
            name: e,
            ephemeral:
              { volumeClaimTemplate: { spec: &claim { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } } },
          }
        - { name: f, csi: { driver: a.test } }
        - { name: g, nfs: { server: a.test, path: /a } }
        - { name: h }
replication-controller:
  apiVersion: v1
  kind: ReplicationController
  spec: { replicas: 2, selector: *labels, template: &template { metadata: { labels: *labels }, spec: { containers: *containers } } }
  status: &replicas { replicas: 2, readyReplicas: 1, availableReplicas: 1, observedGeneration: 1, conditions: *conditions }
service:
  apiVersion: v1
  kind: Service
  spec:
    { selector: *labels, sessionAffinity: ClientIP, ports: [{ name: a, port: 80, targetPort: web }, { name: b, port: 53, protocol: UDP }] }
service-balanced:
  apiVersion: v1
  kind: Service
  spec:
    {
      type: LoadBalancer,
      externalTrafficPolicy: Local,
      ports: [{ port: 80 }],
      loadBalancerSourceRanges: [10.0.0.0/8],
      externalIPs: [192.0.2.1],
    }
  status: { loadBalancer: &balancer { ingress: [{ ip: 192.0.2.2, ports: [{ port: 80, protocol: TCP }] }] }, conditions: *conditions }
service-headless: { apiVersion: v1, kind: Service, spec: { clusterIP: None } }
service-external: { apiVersion: v1, kind: Service, spec: { type: ExternalName, externalName: a.test } }
endpoints:
  apiVersion: v1
  kind: Endpoints
  subsets:
    [{ addresses: [{ ip: 10.1.0.2, hostname: a, nodeName: a }], notReadyAddresses: [{ ip: 10.1.0.3 }], ports: [{ name: a, port: 80 }] }]
event:
  apiVersion: v1
  kind: Event
  involvedObject: &regarding { kind: Pod, namespace: events, name: a }
  reason: Started
  message: started
  type: Normal
  count: 1
  firstTimestamp: *time
  source: { component: a }
event-new:
  apiVersion: events.k8s.io/v1
  kind: Event
  regarding: *regarding
  eventTime: &micro "2001-02-03T04:05:06.000007Z"
  series: { count: 2, lastObservedTime: *micro }
  reportingController: a.test/b
  reportingInstance: a
  action: Start
  reason: Started
  type: Normal
limit-range:
  apiVersion: v1
  kind: LimitRange
  spec:
    limits:
      - { type: Container, min: { cpu: 100m }, max: { cpu: "2" }, default: { cpu: "1" }, maxLimitRequestRatio: { cpu: "4" } }
      - { type: PersistentVolumeClaim, max: { storage: 1Gi } }
resource-quota:
  apiVersion: v1
  kind: ResourceQuota
  spec:
    {
      hard: { pods: "5" },
      scopes: [NotTerminating],
      scopeSelector: { matchExpressions: [{ scopeName: PriorityClass, operator: In, values: [a] }] },
    }
  status: { hard: { pods: "5" }, used: { pods: "1" } }
volume:
  apiVersion: v1
  kind: PersistentVolume
  spec:
    accessModes: [ReadWriteOnce]
    capacity: { storage: 1Gi }
    csi: { driver: a.test, volumeHandle: a, nodePublishSecretRef: { name: a, namespace: a } }
    claimRef: { name: a, namespace: a }
    nodeAffinity: { required: *nodes }
  status: { phase: Bound }
volume-claim:
  apiVersion: v1
  kind: PersistentVolumeClaim
  spec: { <<: *claim, storageClassName: a, selector: *selector, dataSource: { kind: PersistentVolumeClaim, name: a } }
  status: { phase: Bound, capacity: { storage: 1Gi }, allocatedResources: { storage: 1Gi }, conditions: *conditions }
deployment:
  apiVersion: apps/v1
  kind: Deployment
  spec:
    {
      replicas: 2,
      selector: *selector,
      template: *template,
      strategy: &rolling { type: RollingUpdate, rollingUpdate: { maxSurge: 10%, maxUnavailable: 0 } },
    }
  status: *replicas
replica-set: { apiVersion: apps/v1, kind: ReplicaSet, spec: { selector: *selector, template: *template }, status: *replicas }
daemon-set:
  apiVersion: apps/v1
  kind: DaemonSet
  spec: { selector: *selector, template: *template, updateStrategy: *rolling }
  status: { numberReady: 1, collisionCount: 1, conditions: *conditions }
stateful-set:
  apiVersion: apps/v1
  kind: StatefulSet
  spec:
    serviceName: a
    selector: *selector
    template:
      { metadata: { labels: *labels }, spec: { containers: [{ name: app, image: app, volumeMounts: [{ name: data, mountPath: /a }] }] } }
    updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 1 } }
    volumeClaimTemplates: [{ metadata: { name: data }, spec: *claim }]
  status: *replicas
controller-revision: { apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: { a: { b: 1 } } }
job:
  apiVersion: batch/v1
  kind: Job
  spec: &job { suspend: true, template: &once { metadata: { labels: *labels }, spec: { restartPolicy: Never, containers: *containers } } }
job-indexed:
  apiVersion: batch/v1
  kind: Job
  spec:
    manualSelector: true
    selector: *selector
    template: *once
    completionMode: Indexed
    completions: 4
    parallelism: 2
    backoffLimitPerIndex: 1
    successPolicy: { rules: [{ succeededIndexes: 0-2, succeededCount: 2 }] }
    podFailurePolicy:
      rules:
        - { action: FailIndex, onExitCodes: { containerName: app, operator: In, values: [1, 2] } }
        - { action: Ignore, onPodConditions: [{ type: DisruptionTarget }] }
  status:
    { active: 1, ready: 1, startTime: *time, completedIndexes: "0", uncountedTerminatedPods: { failed: [a] }, conditions: *conditions }
cron-job:
  apiVersion: batch/v1
  kind: CronJob
  spec: { schedule: 0 * * * *, timeZone: UTC, jobTemplate: { spec: *job } }
  status: { active: [{ name: a }], lastScheduleTime: *time }
autoscaler-v1:
  apiVersion: autoscaling/v1
  kind: HorizontalPodAutoscaler
  spec: { scaleTargetRef: &target { apiVersion: apps/v1, kind: Deployment, name: a }, maxReplicas: 3, targetCPUUtilizationPercentage: 50 }
  status: { currentReplicas: 1, desiredReplicas: 2, currentCPUUtilizationPercentage: 70 }
autoscaler:
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec:
    scaleTargetRef: *target
    minReplicas: 2
    maxReplicas: 4
    metrics:
      - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 60 } } }
      - { type: Object, object: { describedObject: *target, metric: { name: a }, target: { type: Value, value: "1" } } }
      - { type: External, external: { metric: { name: a, selector: *selector }, target: { type: AverageValue, averageValue: "1" } } }
    behavior: { scaleDown: { policies: [{ type: Pods, value: 1, periodSeconds: 30 }] } }
  status:
    {
      desiredReplicas: 2,
      currentMetrics: [{ type: Pods, pods: { metric: { name: a }, current: { averageValue: "1" } } }],
      conditions: *conditions,
    }
disruption-budget:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  spec: { minAvailable: 50%, selector: *selector }
  status: { disruptionsAllowed: 1, disruptedPods: { a: *time }, conditions: *conditions }
role: { apiVersion: &rbac rbac.authorization.k8s.io/v1, kind: Role, rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }] }
cluster-role:
  {
    apiVersion: *rbac,
    kind: ClusterRole,
    rules: [{ nonResourceURLs: [/a], verbs: [get] }],
    aggregationRule: { clusterRoleSelectors: [*selector] },
  }
role-binding:
  apiVersion: *rbac
  kind: RoleBinding
  roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: a }
  subjects: &subjects [{ kind: User, name: a }, { kind: ServiceAccount, name: a, namespace: a }]
cluster-role-binding: { apiVersion: *rbac, kind: ClusterRoleBinding, roleRef: { kind: ClusterRole, name: a }, subjects: *subjects }
signing-request:
  apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  spec:
    signerName: a.test/b
    usages: [client auth]
    request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHUU1FUUNBUUF3RVRFUE1BMEdBMVVFQXd3R2MyRnRjR3hsTUNvd0JRWURLMlZ3QXlFQTJxZEV3SDQ4TkhGZgpjQ05ualBsS1IwMkN0ZGFqRG10eWJKaGp1d1FKZjcyZ0FEQUZCZ01yWlhBRFFRRGhROWYyOFdQdlU1UERSMmpwCm5lT3IyVWNnVEcvRk5XdkZPdTM0V3gwWS9GWGNZYm8xQ3ZJYkJFa0RlZWhNVzhkY1lSbWpIb1h6ZDIvSCttRHMKZDNzSgotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K
  status: { conditions: *conditions }
lease: { apiVersion: coordination.k8s.io/v1, kind: Lease, spec: { holderIdentity: a, leaseDurationSeconds: 5, renewTime: *micro } }
endpoint-slice:
  apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  addressType: IPv4
  endpoints: [{ addresses: [10.1.0.2], conditions: { ready: true }, nodeName: a, hints: { forZones: [{ name: a }] } }]
  ports: [{ name: a, port: 80 }]
ingress:
  apiVersion: &networking networking.k8s.io/v1
  kind: Ingress
  spec:
    defaultBackend: { resource: { apiGroup: a.test, kind: A, name: a } }
    tls: [{ hosts: [a.test], secretName: a }]
    rules:
      [{ host: "*.a.test", http: { paths: [{ path: /a, pathType: Prefix, backend: { service: { name: a, port: { number: 80 } } } }] } }]
  status: { loadBalancer: *balancer }
ingress-class: { apiVersion: *networking, kind: IngressClass, spec: { controller: a.test/b, parameters: { kind: A, name: a } } }
network-policy:
  apiVersion: *networking
  kind: NetworkPolicy
  spec:
    podSelector: *selector
    ingress: [{ from: [{ namespaceSelector: {} }], ports: [{ port: 80, endPort: 90 }] }]
    egress: [{ to: [{ ipBlock: { cidr: 10.0.0.0/8, except: [10.1.0.0/16] } }] }]
ip-address:
  { apiVersion: *networking, kind: IPAddress, metadata: { name: ADDRESS }, spec: { parentRef: { group: a.test, resource: as, name: a } } }
service-cidr: { apiVersion: *networking, kind: ServiceCIDR, spec: { cidrs: ["fd01::/112"] }, status: { conditions: *conditions } }
runtime-class:
  apiVersion: node.k8s.io/v1
  kind: RuntimeClass
  handler: a
  overhead: { podFixed: { cpu: 100m } }
  scheduling: { nodeSelector: { zone: a }, tolerations: *tolerations }
priority-class: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 5, description: text }
storage-class:
  apiVersion: &storage storage.k8s.io/v1
  kind: StorageClass
  provisioner: a.test/b
  parameters: { a: b }
  allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [a] }] }]
csi-driver:
  {
    apiVersion: *storage,
    kind: CSIDriver,
    spec: { volumeLifecycleModes: [Ephemeral], tokenRequests: [{ audience: a, expirationSeconds: 600 }] },
  }
csi-node:
  { apiVersion: *storage, kind: CSINode, spec: { drivers: [{ name: a.test, nodeID: a, topologyKeys: [zone], allocatable: { count: 1 } }] } }
csi-capacity: { apiVersion: *storage, kind: CSIStorageCapacity, storageClassName: a, capacity: 1Gi, nodeTopology: *selector }
volume-attachment:
  apiVersion: *storage
  kind: VolumeAttachment
  spec: { attacher: a.test, nodeName: a, source: { persistentVolumeName: a } }
  status: { attached: true, attachmentMetadata: { a: b }, detachError: { message: a, time: *time } }
volume-attributes: { apiVersion: *storage, kind: VolumeAttributesClass, driverName: a.test, parameters: { a: b } }
device-class:
  apiVersion: &resource resource.k8s.io/v1
  kind: DeviceClass
  spec:
    {
      selectors: &devices [{ cel: { expression: device.driver == 'a' } }],
      config: [{ opaque: &opaque { driver: a.test, parameters: { a: 1 } } }],
    }
resource-claim:
  apiVersion: *resource
  kind: ResourceClaim
  spec: &request
    devices:
      requests:
        [{ name: a, exactly: { deviceClassName: a, selectors: *devices } }, { name: b, firstAvailable: [{ name: c, deviceClassName: a }] }]
      constraints: [{ requests: [a], matchAttribute: a.test/b }]
      config: [{ requests: [b/c], opaque: *opaque }]
  status:
    allocation: { devices: { results: [{ request: a, driver: a.test, pool: a, device: a }] }, nodeSelector: *nodes }
    reservedFor: [{ resource: pods, name: a, uid: a }]
    devices: [{ driver: a.test, pool: a, device: a, conditions: *conditions, networkData: { ips: [10.1.0.2/24] } }]
resource-claim-template: { apiVersion: *resource, kind: ResourceClaimTemplate, spec: { metadata: { labels: *labels }, spec: *request } }
resource-slice:
  apiVersion: *resource
  kind: ResourceSlice
  spec:
    driver: a.test
    nodeName: a
    pool: { name: a, generation: 1, resourceSliceCount: 1 }
    devices: [{ name: a, attributes: { a: { version: 1.0.0 }, b: { string: b } }, capacity: { memory: { value: 1Gi } } }]
flow-schema:
  apiVersion: &flow flowcontrol.apiserver.k8s.io/v1
  kind: FlowSchema
  spec:
    priorityLevelConfiguration: { name: catch-all }
    distinguisherMethod: { type: ByUser }
    rules:
      - subjects: [{ kind: User, user: { name: a } }, { kind: ServiceAccount, serviceAccount: { name: a, namespace: a } }]
        resourceRules: [{ verbs: [get], apiGroups: [a.test], resources: [as], namespaces: [a] }]
        nonResourceRules: [{ verbs: [get], nonResourceURLs: [/a] }]
priority-level:
  apiVersion: *flow
  kind: PriorityLevelConfiguration
  spec: { type: Limited, limited: { lendablePercent: 5, limitResponse: { type: Queue, queuing: { queues: 4, handSize: 2 } } } }
  status: { conditions: *conditions }
validating-webhook:
  apiVersion: &admission admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  webhooks:
    - &webhook
      name: a.b.test
      clientConfig: { service: { namespace: absent, name: a, path: /a } }
      sideEffects: None
      admissionReviewVersions: [v1]
      objectSelector: *selector
      rules: &rules [{ operations: [CREATE], apiGroups: [a.test], apiVersions: [v9], resources: [as] }]
      matchConditions: &never [{ name: a, expression: "false" }]
mutating-webhook:
  { apiVersion: *admission, kind: MutatingWebhookConfiguration, webhooks: [{ <<: *webhook, clientConfig: { url: "https://127.0.0.1:1" } }] }
admission-policy:
  apiVersion: *admission
  kind: ValidatingAdmissionPolicy
  spec:
    paramKind: { apiVersion: v1, kind: ConfigMap }
    matchConstraints: { resourceRules: *rules }
    matchConditions: *never
    variables: [{ name: a, expression: "1" }]
    validations: [{ expression: variables.a == 1, message: a, reason: Invalid }]
    auditAnnotations: [{ key: a, valueExpression: "'a'" }]
  status: { typeChecking: { expressionWarnings: [{ fieldRef: spec.a, warning: a }] }, conditions: *conditions }
admission-binding:
  apiVersion: *admission
  kind: ValidatingAdmissionPolicyBinding
  spec:
    {
      policyName: absent,
      validationActions: [Audit],
      paramRef: { name: a, parameterNotFoundAction: Allow },
      matchResources: { resourceRules: *rules },
    }
api-service:
  apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: { name: v1.NAME.test }
  spec: { group: NAME.test, version: v1, groupPriorityMinimum: 5, versionPriority: 5 }
token-review: { apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: { token: a, audiences: [a] } }
self-review: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview }
access-review:
  apiVersion: &authorization authorization.k8s.io/v1
  kind: SubjectAccessReview
  metadata: &unnamed { name: "" }
  spec: &access
    user: nobody
    resourceAttributes:
      namespace: localsubjectaccessreviews
      verb: list
      resource: pods
      fieldSelector: { rawSelector: a=b }
      labelSelector: { requirements: [{ key: a, operator: In, values: [b] }] }
local-access-review: { apiVersion: *authorization, kind: LocalSubjectAccessReview, metadata: *unnamed, spec: *access }
self-access-review:
  {
    apiVersion: *authorization,
    kind: SelfSubjectAccessReview,
    metadata: *unnamed,
    spec: { nonResourceAttributes: { path: /a, verb: get } },
  }
self-rules-review: { apiVersion: *authorization, kind: SelfSubjectRulesReview, spec: { namespace: a } }
# With the name `oracle`, this defines the two custom resources below.
definition:
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: { name: widgets.NAME.test }
  spec:
    group: NAME.test
    scope: Namespaced
    names: { plural: widgets, kind: Widget, shortNames: [wd] }
    versions:
      - name: v1
        served: true
        storage: true
        subresources: { status: {}, scale: { specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas } }
        additionalPrinterColumns: [{ name: Mode, type: string, jsonPath: .spec.mode }]
        selectableFields: [{ jsonPath: .spec.mode }]
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec:
                type: object
                x-kubernetes-validations: [{ rule: self.replicas != 3, message: not three }]
                properties:
                  replicas: { type: integer, default: 1, minimum: 0, maximum: 100 }
                  mode: { type: string, enum: [a, b] }
                  note: { type: string, nullable: true, maxLength: 10, pattern: "^[a-z]*$" }
                  size: { x-kubernetes-int-or-string: true }
                  args: { type: array, maxItems: 3, items: { type: string } }
                  tags: { type: array, x-kubernetes-list-type: set, items: { type: string } }
                  settings: { type: object, additionalProperties: { type: string } }
                  free: { type: object, x-kubernetes-preserve-unknown-fields: true }
                  ports:
                    type: array
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [name]
                    items:
                      { type: object, required: [name], properties: { name: { type: string }, open: { type: boolean, default: true } } }
              status: { type: object, properties: { replicas: { type: integer }, since: { type: string, format: date-time } } }
      - {
          name: v2,
          served: true,
          storage: false,
          schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } },
        }
widget:
  apiVersion: oracle.test/v1
  kind: Widget
  spec:
    {
      replicas: 2,
      mode: a,
      note: a,
      size: 1,
      args: [a],
      tags: [a, b],
      settings: { a: b },
      free: { a: { b: [1] } },
      ports: [{ name: a }, { name: b }],
    }
  status: { replicas: 1, since: *time }
widget-schemaless: { apiVersion: oracle.test/v2, kind: Widget, spec: { free: { a: { b: [1] }, c: d } } }
