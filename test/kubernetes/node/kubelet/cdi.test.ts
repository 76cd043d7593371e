/** CDI spec files, and the changes that their devices make to a container. */
import t from 'tap'
import { withCdiDevices } from '../../../../src/kubernetes/node/kubelet/dra/cdi.js'
import { readCdiSpecs } from '../../../../src/kubernetes/node/kubelet/drivers/cdi-specs.js'

const spec = (devices, containerEdits?) => JSON.stringify({ cdiVersion: '0.7.0', kind: 'test.example/card', devices, containerEdits })
const root = t.testdir({
  static: {
    'cards.json': spec([{ name: 'a', containerEdits: { env: ['STALE=1'] } }]),
    'broken.yaml': 'devices: 3',
    'other.yaml': `
kind: test.example/other
devices:
- {name: hook, containerEdits: {hooks: [{hookName: createContainer, path: /bin/true}]}}
- {name: memory, containerEdits: {mounts: [{hostPath: tmpfs, containerPath: /m, type: tmpfs}]}}
- {name: files, containerEdits: {mounts: [{hostPath: /locked, containerPath: /a}, {hostPath: /open, containerPath: /b}]}}
- {name: nameless, containerEdits: {env: [=1], hooks: []}}`,
  },
  dynamic: {
    'cards.json': spec(
      [
        { name: 'a', containerEdits: { env: ['CARD=a=1'], deviceNodes: [{ path: '/dev/a', hostPath: '/dev/null' }] } },
        { name: 'b', containerEdits: { deviceNodes: [{ path: '/dev/zero', permissions: 'r' }], additionalGids: [0, 44] } },
      ],
      { mounts: [{ hostPath: '/lib/card', containerPath: '/card', options: ['ro', 'bind'] }] },
    ),
  },
})
const specs = await readCdiSpecs(['missing', 'static', 'dynamic'].map((name) => `${root}/${name}`))
const container = { env: [{ name: 'CARD', value: 'own' }], mounts: [], security: { supplementalGroups: [5] } }
const inject = (...names) => withCdiDevices(container, names, specs, (path) => ({ location: `/node${path}`, readOnly: path === '/locked' }))

t.strictSame(inject('test.example/card=a', 'test.example/card=b'), {
  env: [{ name: 'CARD', value: 'a=1' }],
  mounts: [{ hostPath: '/node/lib/card', containerPath: '/card', readOnly: true }],
  devices: [
    { hostPath: '/node/dev/null', containerPath: '/dev/a', readOnly: false },
    { hostPath: '/node/dev/zero', containerPath: '/dev/zero', readOnly: true },
  ],
  security: { supplementalGroups: [5, 44] },
})
t.throws(() => inject('test.example/card=c'), /unresolvable CDI devices test.example\/card=c; .*broken.yaml" is not a CDI spec/)
t.throws(() => inject('test.example/other=hook'), /needs containerEdits.hooks, which is not supported/)
t.throws(() => inject('test.example/other=memory'), /the mount of type tmpfs at \/m is not supported/)
t.throws(() => inject('test.example/other=nameless'), /invalid environment variable "=1"/)
t.strictSame(
  inject('test.example/other=files').mounts.map(({ readOnly }) => readOnly),
  [true, false],
  "a node's read-only mount stays so",
)
