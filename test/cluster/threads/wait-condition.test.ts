/** The spellings of waitFor()'s conditions. Those with kubectl's syntax follow pkg/cmd/wait of kubectl. */
import t from 'tap'
import { checkOf } from '../../../src/cluster/threads/handle/wait-condition.js'

const pod = {
  metadata: { name: 'web', generation: 2, labels: { 'example.com/tier': 'front' } },
  spec: { containers: [{ name: 'a' }, { name: 'b' }], hostNetwork: false },
  status: {
    phase: 'Running',
    restarts: 0,
    conditions: [
      { type: 'Ready', status: 'True' },
      { type: 'example.com/Gate', status: 'False' },
      { type: 'Old', status: 'True', observedGeneration: 1 },
    ],
  },
}

t.test('conditions that hold, and do not hold for a missing object', async (t) => {
  for (const condition of [
    ...['Ready', 'Running', 'exists', 'create', 'CREATE', 'condition=ready', '--for=condition=Ready', '--for condition=Ready=true'],
    'condition=example.com/Gate=false',
    'jsonpath={.status.phase}=Running',
    "jsonpath='{.status.phase}'=Running",
    `--for='jsonpath={.status.conditions[?(@.type=="Ready")].status}=True'`,
    'jsonpath={.spec.containers[?(@.name!="a")].name}=b',
    'jsonpath=status.phase="Running"',
    'jsonpath=.status.restarts=0',
    'jsonpath={.status.restarts}',
    'jsonpath={.spec.hostNetwork}=false',
    'jsonpath={.spec.containers}',
    'jsonpath={.metadata.labels.example\\.com/tier}=front',
  ]) {
    t.ok(checkOf(condition)(pod), condition)
    t.notOk(checkOf(condition)(undefined), condition)
  }
})

t.test('conditions that do not hold', async (t) => {
  for (const condition of ['Ready=False', 'Old', 'jsonpath={.status.phase}=running', 'jsonpath={.status.podIP}', 'delete', 'Delete'])
    t.notOk(checkOf(condition)(pod), condition)
  for (const condition of ['delete', 'deleted', '--for=delete']) t.ok(checkOf(condition)(undefined), condition)
})

t.test('what cannot be understood is refused before any object is read', async (t) => {
  for (const [conditions, message] of [
    [['', 'condition=', 'jsonpath', 'Ready=Yes', 'phase=Running', 'Ready,Initialized', '!Ready', 3, undefined], /expected a condition/],
    [['{.status.phase}=Running', 'status.phase=Running'], /write 'jsonpath=\{.status.phase\}=Running'/],
    [['.status.podIP', 'status.podIP', '{.status.podIP}'], /write 'jsonpath=\{.status.podIP\}'/],
    [
      ['jsonpath=', 'jsonpath={}', 'jsonpath={.a}{.b}', 'jsonpath={.a', 'jsonpath={.a}=1=2', 'jsonpath={.a}==1', 'jsonpath=.a>=1'],
      /one JSONPath/,
    ],
    [['jsonpath={.a}='], /no value/],
    [['jsonpath={.a[x]}'], /invalid JSONPath/],
  ])
    for (const condition of conditions) t.throws(() => checkOf(condition), { code: 'InvalidOption', message }, String(condition))
})

t.test('a JSONPath must match one plain value', async (t) => {
  t.throws(() => checkOf('jsonpath={.spec.containers[*].name}=a')(pod), { code: 'InvalidOption', message: /matches 2 values/ })
  t.throws(() => checkOf('jsonpath={.status}=a')(pod), { code: 'InvalidOption', message: /object or list/ })
})
