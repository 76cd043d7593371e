/** Table printers: durations, the status of Pods, and comparison with rows recorded from kube-apiserver 1.26. */
import t from 'tap'
import type { KubeObject } from '../../../../src/kubernetes/api/meta/object.js'
import { parseTime } from '../../../../src/kubernetes/api/meta/time.js'
import { roleBindingRow } from '../../../../src/kubernetes/api/printers/access.js'
import { autoscalerRow } from '../../../../src/kubernetes/api/printers/autoscaling.js'
import { apiServiceRow, eventRow, nodeRow } from '../../../../src/kubernetes/api/printers/cluster.js'
import { humanDuration } from '../../../../src/kubernetes/api/printers/human-duration.js'
import { endpointSliceRow, endpointsRow, ingressRow, serviceRow } from '../../../../src/kubernetes/api/printers/networking.js'
import { podRow } from '../../../../src/kubernetes/api/printers/pod.js'
import { jobRow } from '../../../../src/kubernetes/api/printers/workloads.js'
import { decoded, kindOf, type Recorded, registry } from '../kinds/golden.js'
import { noReference, referenceJson, referenceLines } from '../reference.js'

const now = parseTime('2030-01-10T12:00:00Z') ?? 0
const fiveMinutesAgo = '2030-01-10T11:55:00Z'

t.test('humanDuration() uses two units while the larger one is small', (t) => {
  const [second, minute, hour, day] = [1000, 60_000, 3_600_000, 86_400_000]
  const cases: [number, string][] = [
    [-2 * second, '<invalid>'],
    [-1 * second, '0s'],
    [0, '0s'],
    [999, '0s'],
    [119 * second, '119s'],
    [120 * second, '2m'],
    [2 * minute + 5 * second, '2m5s'],
    [10 * minute + 5 * second, '10m'],
    [179 * minute, '179m'],
    [3 * hour, '3h'],
    [3 * hour + 5 * minute, '3h5m'],
    [8 * hour + 5 * minute, '8h'],
    [47 * hour, '47h'],
    [48 * hour, '2d'],
    [50 * hour, '2d2h'],
    [8 * day + hour, '8d'],
    [729 * day, '729d'],
    [730 * day, '2y'],
    [800 * day, '2y70d'],
    [3000 * day, '8y'],
  ]
  for (const [ms, text] of cases) t.equal(humanDuration(ms), text, `${ms} ms`)
  t.end()
})

const container = (name: string, more: object = {}) => ({ name, ...more })
const status = (name: string, state: object, more: object = {}) => ({
  name,
  ready: false,
  restartCount: 0,
  image: '',
  imageID: '',
  state,
  ...more,
})
const running = { running: { startedAt: fiveMinutesAgo } }
const pod = (spec: object, state: object, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', creationTimestamp: fiveMinutesAgo, ...metadata },
  spec: { containers: [container('a')], ...spec },
  status: state,
})
const ended = (exitCode: number, reason?: string) => ({
  terminated: { exitCode, ...(reason ? { reason } : {}), finishedAt: fiveMinutesAgo },
})
const sidecar = container('s', { restartPolicy: 'Always' })

const ready = { ready: true, started: true }
const podCases: [string, KubeObject, [string, string, string]][] = [
  ['waits for a node', pod({}, { phase: 'Pending' }), ['0/1', 'Pending', '0']],
  [
    'is gated',
    pod({}, { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' }] }),
    ['0/1', 'SchedulingGated', '0'],
  ],
  [
    'pulls',
    pod({}, { phase: 'Pending', containerStatuses: [status('a', { waiting: { reason: 'ContainerCreating' } })] }),
    ['0/1', 'ContainerCreating', '0'],
  ],
  ['runs', pod({}, { phase: 'Running', containerStatuses: [status('a', running, ready)] }), ['1/1', 'Running', '0']],
  [
    'crashes',
    pod(
      {},
      {
        phase: 'Running',
        containerStatuses: [status('a', { waiting: { reason: 'CrashLoopBackOff' } }, { restartCount: 3, lastState: ended(1, 'Error') })],
      },
    ),
    ['0/1', 'CrashLoopBackOff', '3 (5m ago)'],
  ],
  [
    'was killed by a signal',
    pod({}, { phase: 'Failed', containerStatuses: [status('a', { terminated: { exitCode: 137, signal: 9 } })] }),
    ['0/1', 'Signal:9', '0'],
  ],
  ['ended without a reason', pod({}, { phase: 'Failed', containerStatuses: [status('a', ended(2))] }), ['0/1', 'ExitCode:2', '0']],
  ['is done', pod({}, { phase: 'Succeeded', containerStatuses: [status('a', ended(0, 'Completed'))] }), ['0/1', 'Completed', '0']],
  ['was evicted', pod({}, { phase: 'Failed', reason: 'Evicted' }), ['0/1', 'Evicted', '0']],
  [
    'initializes',
    pod(
      { initContainers: [container('i'), container('j')] },
      { phase: 'Pending', initContainerStatuses: [status('i', ended(0, 'Completed')), status('j', running)] },
    ),
    ['0/1', 'Init:1/2', '0'],
  ],
  [
    'fails to initialize',
    pod(
      { initContainers: [container('i')] },
      { phase: 'Pending', initContainerStatuses: [status('i', ended(1, 'Error'), { restartCount: 2, lastState: ended(1) })] },
    ),
    ['0/1', 'Init:Error', '2 (5m ago)'],
  ],
  [
    'initializes in a loop',
    pod(
      { initContainers: [container('i')] },
      { phase: 'Pending', initContainerStatuses: [status('i', { waiting: { reason: 'CrashLoopBackOff' } })] },
    ),
    ['0/1', 'Init:CrashLoopBackOff', '0'],
  ],
  [
    'runs beside a sidecar',
    pod(
      { initContainers: [sidecar] },
      { phase: 'Running', initContainerStatuses: [status('s', running, ready)], containerStatuses: [status('a', running, ready)] },
    ),
    ['2/2', 'Running', '0'],
  ],
  [
    'has one container left',
    pod(
      { containers: [container('a'), container('b')] },
      {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: 'True' }],
        containerStatuses: [status('a', ended(0, 'Completed')), status('b', running, ready)],
      },
    ),
    ['1/2', 'Running', '0'],
  ],
  [
    'has one container left and is not ready',
    pod(
      { containers: [container('a'), container('b')] },
      { phase: 'Running', containerStatuses: [status('a', ended(0, 'Completed')), status('b', running, ready)] },
    ),
    ['1/2', 'NotReady', '0'],
  ],
  [
    'is being deleted',
    pod({}, { phase: 'Running', containerStatuses: [status('a', running, ready)] }, { deletionTimestamp: fiveMinutesAgo }),
    ['1/1', 'Terminating', '0'],
  ],
  [
    'is lost with its node',
    pod({}, { phase: 'Running', reason: 'NodeLost' }, { deletionTimestamp: fiveMinutesAgo }),
    ['0/1', 'Unknown', '0'],
  ],
  ['is deleted after its end', pod({}, { phase: 'Succeeded' }, { deletionTimestamp: fiveMinutesAgo }), ['0/1', 'Succeeded', '0']],
]

t.test('a Pod’s row shows its readiness, status and restarts', (t) => {
  for (const [what, object, cells] of podCases) t.strictSame(podRow(object, now).slice(1, 4), cells, `it ${what}`)
  const [, , , , age, ip, node, nominated, gates] = podRow(
    pod(
      { nodeName: 'n', readinessGates: [{ conditionType: 'x' }, { conditionType: 'y' }] },
      { phase: 'Running', podIPs: [{ ip: '10.0.0.1' }], conditions: [{ type: 'x', status: 'True' }] },
    ),
    now,
  )
  t.strictSame([age, ip, node, nominated, gates], ['5m', '10.0.0.1', 'n', '<none>', '1/2'])
  t.end()
})

const object = (kind: string, more: object, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'x', creationTimestamp: fiveMinutesAgo, ...metadata },
  ...more,
})

t.test('a Node’s row shows its status, roles and addresses', (t) => {
  const node = object(
    'Node',
    {
      spec: { unschedulable: true },
      status: {
        conditions: [{ type: 'Ready', status: 'True' }],
        addresses: [
          { type: 'Hostname', address: 'h' },
          { type: 'InternalIP', address: '10.0.0.2' },
        ],
        nodeInfo: { kubeletVersion: 'v1.36.0', osImage: 'OS' },
      },
    },
    { labels: { 'node-role.kubernetes.io/worker': '', 'node-role.kubernetes.io/control-plane': '', 'kubernetes.io/role': 'edge' } },
  )
  t.strictSame(nodeRow(node, now), [
    'x',
    'Ready,SchedulingDisabled',
    'control-plane,edge,worker',
    '5m',
    'v1.36.0',
    '10.0.0.2',
    '<none>',
    'OS',
    '<unknown>',
    '<unknown>',
  ])
  t.end()
})

t.test('Services, endpoints and Ingresses show their addresses and ports', (t) => {
  const service = object('Service', {
    spec: {
      type: 'LoadBalancer',
      clusterIPs: ['10.96.0.9'],
      ports: [{ port: 80, nodePort: 30080, protocol: 'TCP' }],
      selector: { b: '2', a: '1' },
      externalIPs: ['1.1.1.1'],
    },
    status: { loadBalancer: { ingress: [{ hostname: 'lb' }] } },
  })
  t.strictSame(serviceRow(service, now), ['x', 'LoadBalancer', '10.96.0.9', 'lb,1.1.1.1', '80:30080/TCP', '5m', 'a=1,b=2'])
  const address = (ip: string) => ({ ip })
  const endpoints = object('Endpoints', { subsets: [{ addresses: ['a', 'b'].map(address), ports: [{ port: 80 }, { port: 81 }] }] })
  t.equal(endpointsRow(endpoints, now)[1], 'a:80,b:80,a:81 + 1 more...')
  const slice = object('EndpointSlice', { addressType: 'IPv4', endpoints: [{ addresses: ['a'] }], ports: [{ port: 80 }, {}] })
  t.strictSame(endpointSliceRow(slice, now).slice(1, 4), ['IPv4', '80,*', 'a'])
  const ingress = object('Ingress', { spec: { rules: [{ host: 'a' }, { host: 'b' }, { host: 'c' }, { host: 'd' }], tls: [{}] } })
  t.strictSame(ingressRow(ingress, now).slice(1, 5), ['<none>', 'a,b,c + 1 more...', '', '80, 443'])
  t.end()
})

t.test('RoleBindings, Jobs and Events have the expected rows', (t) => {
  const binding = object('RoleBinding', { roleRef: { kind: 'Role', name: 'r' }, subjects: [{ kind: 'ServiceAccount', name: 's' }] })
  t.strictSame(roleBindingRow(binding, now), ['x', 'Role/r', '5m', '', '', '/s'])
  const job = object('Job', {
    spec: { completions: 3, template: { spec: { containers: [] } } },
    status: {
      succeeded: 3,
      startTime: fiveMinutesAgo,
      completionTime: '2030-01-10T11:55:42Z',
      conditions: [{ type: 'Complete', status: 'True' }],
    },
  })
  t.strictSame(jobRow(job, now).slice(1, 5), ['Complete', '3/3', '42s', '5m'])
  const event = object('Event', {
    involvedObject: { kind: 'Pod', name: 'p' },
    type: 'Normal',
    reason: 'Pulled',
    message: ' hi\n',
    firstTimestamp: '2030-01-10T11:00:00Z',
    lastTimestamp: fiveMinutesAgo,
    source: { component: 'kubelet', host: 'n' },
    count: 4,
  })
  t.strictSame(eventRow(event, now), ['5m', 'Normal', 'Pulled', 'pod/p', '', 'kubelet, n', 'hi', '60m', 4, 'x'])
  t.end()
})

t.test('an autoscaler’s row shows its current and target metrics', (t) => {
  const cpu = (target: object) => ({ type: 'Resource', resource: { name: 'cpu', target } })
  const autoscaler = object('HorizontalPodAutoscaler', {
    spec: {
      scaleTargetRef: { kind: 'Deployment', name: 'd' },
      minReplicas: 1,
      maxReplicas: 3,
      metrics: [cpu({ averageUtilization: 80 }), cpu({ averageValue: '100m' }), cpu({})],
    },
    status: { currentReplicas: 2, currentMetrics: [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 12 } } }] },
  })
  t.strictSame(autoscalerRow(autoscaler, now).slice(1, 6), ['Deployment/d', 'cpu: 12%/80%, cpu: <unknown>/100m + 1 more...', '1', 3, 2])
  t.end()
})

t.test('an APIService’s row shows Local or its Service, and why it is unavailable', (t) => {
  const row = (service: object | undefined, condition: object | undefined) =>
    apiServiceRow(
      {
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name: 'v1.x', creationTimestamp: fiveMinutesAgo },
        spec: { service },
        status: { conditions: condition ? [condition] : [] },
      } as KubeObject,
      now,
    )
  const service = { namespace: 'n', name: 's' }
  t.strictSame(row(undefined, { type: 'Available', status: 'True', reason: 'Local' }), ['v1.x', 'Local', 'True', '5m'])
  t.strictSame(row(service, { type: 'Available', status: 'False', reason: 'MissingEndpoints' }), [
    'v1.x',
    'n/s',
    'False (MissingEndpoints)',
    '5m',
  ])
  t.strictSame(row(service, undefined), ['v1.x', 'n/s', 'Unknown', '5m'])
  t.end()
})

interface Table {
  readonly columnDefinitions: readonly {
    readonly name: string
    readonly type: string
    readonly format: string
    readonly priority: number
  }[]
  readonly rows: readonly { readonly cells: readonly unknown[]; readonly object: { readonly metadata: { readonly name: string } } }[]
}

const columnText = ({ name, type, format, priority }: Table['columnDefinitions'][number]): string =>
  [name, type, format, priority].join('|')

/** Prefixes of upstream's column definition variables, where they differ from the kind's name. */
const variables: Readonly<Record<string, string>> = {
  MutatingWebhookConfiguration: 'mutatingWebhook',
  ValidatingWebhookConfiguration: 'validatingWebhook',
  PriorityLevelConfiguration: 'priorityLevel',
  ControllerRevision: 'controllerRevision',
  ResourceSlice: 'nodeResourceSlice',
  Endpoints: 'endpoint',
  RoleBinding: 'roleBindings',
  ClusterRoleBinding: 'clusterRoleBindings',
  CSIDriver: 'csiDriver',
  CSINode: 'csiNode',
  CSIStorageCapacity: 'csiStorageCapacity',
  IPAddress: 'ipAddress',
  ServiceCIDR: 'serviceCIDR',
}

t.test('every kind with an upstream printer has upstream’s columns', { skip: noReference }, (t) => {
  const { columns, handlers } = referenceJson<{ columns: Record<string, Table['columnDefinitions']>; handlers: [string, string][] }>(
    'k8s-1.36',
    'table-columns.json',
  )
  // APIService's printer is in kube-aggregator.
  const printers = new Set([...handlers.map(([, printer]) => printer), 'printAPIService'])
  for (const kind of registry.kinds()) {
    const printer = variables[kind.kind] ?? kind.kind.slice(0, 1).toLowerCase() + kind.kind.slice(1)
    const published = columns[`${printer}ColumnDefinitions`] ?? columns[`${printer}ColumnDefinition`]
    const ours = kind.strategy.columns?.map(columnText)
    const short = kind.kind.replace('WebhookConfiguration', 'Webhook')
    // A real server differs from the reference table: CSIStorageCapacity has no printer, ServiceAccount has no Secrets column, and Event's
    // Name column has the name format.
    if (kind.kind === 'CSIStorageCapacity') t.equal(ours, undefined)
    else if (kind.kind === 'ServiceAccount') t.strictSame(ours, ['Name|string|name|0', 'Age|string||0'])
    else if (kind.kind === 'Event') t.equal(ours?.at(-1), 'Name|string|name|1')
    else if (!published) t.equal(ours !== undefined, printers.has(`print${short}`), `${kind.kind} has a printer if upstream does`)
    // Upstream appends further CSIDriver columns in code.
    else t.strictSame(ours?.slice(0, kind.kind === 'CSIDriver' ? 4 : undefined), published.map(columnText), kind.kind)
  }
  t.end()
})

const ages = new Set(['Age', 'Last Seen', 'First Seen', 'Created At', 'Last Schedule'])

t.test('rows match those that kube-apiserver printed', { skip: noReference }, (t) => {
  const rows = referenceLines<Recorded>('golden-1.26', 'answers.ndjson')
  const objects = new Map(
    rows.filter(({ id }) => /^update\/.*\/from$/.test(id)).map((row) => [row.id.slice('update/'.length, -'/from'.length), row.response]),
  )
  let compared = 0
  for (const { id, response } of rows.filter((row) => row.id.startsWith('table/'))) {
    const { columnDefinitions, rows: theirs } = response as unknown as Table
    for (const { cells, object: found } of theirs) {
      const body = objects.get(`${id.slice('table/'.length)}/${found.metadata.name}`) as { apiVersion: string; kind: string } | undefined
      const kind = body && kindOf(body)
      if (!kind?.strategy.row) continue
      const ours = new Map(kind.strategy.row(decoded(kind, body), now).map((cell, i) => [kind.strategy.columns?.[i]?.name, cell]))
      for (const [i, { name }] of columnDefinitions.entries()) {
        // One of the two recordings omits cluster IPs.
        if (ages.has(name) || cells[i] === ours.get(name) || /^10\.96\./.test(String(cells[i]))) continue
        t.fail(`${id} ${found.metadata.name} ${name}: ${JSON.stringify(cells[i])} → ${JSON.stringify(ours.get(name))}`)
      }
      compared++
    }
  }
  t.ok(compared >= 15, `${compared} rows`)
  t.end()
})
