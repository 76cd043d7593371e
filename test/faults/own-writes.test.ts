/** NoHotLoop in a plan whose client writes often. In virtual time, with a scripted history of writers. */
import t from 'tap'
import { excuseOwnWrites } from '../../src/faults/clients/own-writes.js'
import { Findings } from '../../src/faults/findings.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { whyPath } from '../../src/kubernetes/why/explanation.js'
import { op } from './history-support.js'
import { scriptedStage } from './scripted-stage.js'

const admin = { user: 'admin', outside: true }
const controller = { user: 'system:kube-controller-manager', outside: false }
const account = (name) => ({ user: `system:serviceaccount:default:${name}`, outside: true })
const pod = {
  metadata: { name: 'p', namespace: 'default' },
  spec: { nodeName: 'node-1', serviceAccountName: 'client', containers: [{ name: 'c' }] },
  status: { containerStatuses: [{ name: 'c', state: { running: {} } }] },
}

/** The writers of the ConfigMap take turns. The API server has forgotten the versions before `since`. */
function stageWith(writers, since = 0) {
  const script = scriptedStage()
  script.stage.transport.request = async (request) => {
    const asked = JSON.stringify(request)
    const version = Math.min(1_000, Number(/resourceVersion\D+(\d+)/.exec(asked)?.[1]))
    const object = { kind: 'ConfigMap', namespace: 'default', name: 'hot', resourceVersion: String(version) }
    const steps = version < since ? [] : [{ ...writers[version % writers.length], object }]
    const body = asked.includes(whyPath) ? { object, steps } : { ...pod, items: [pod] }
    return { status: 200, headers: {}, body: Buffer.from(JSON.stringify(body)) }
  }
  return script
}

t.test("only an object that the plan's client can have written is excused [filter: client-writes]", async (t) => {
  for (const [title, writers, outcome, { since = 0, writes = 130 } = {}] of [
    ['the client', [admin], 'passed'],
    ['the client, and a controller that responds', [admin, controller], 'passed'],
    ['the client, across a restart of the API server', [admin], 'passed', { since: 500 }],
    ['a controller', [controller], 'failed'],
    ['an operator', [account('operator')], 'failed'],
    ["an operator on the client's object", [admin, ...Array(5).fill(account('operator'))], 'failed'],
    ['a user, while the client hardly writes', [admin], 'failed', { writes: 5 }],
    ['no record', [admin], 'inconclusive', { since: 2_000 }],
  ]) {
    const { stage, store, wait, run } = stageWith(writers, since)
    stage.command = async (_command, { onOutput, closeStdin }) => {
      for (let n = 0; !closeStdin.aborted; n++, await wait(30)) {
        store.put({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'hot', namespace: 'default', uid: 'u' }, data: { n } })
        for (const event of op(n < writes ? 'write' : 'read', 1)) onOutput(`${JSON.stringify(event)}\n`, 'stdout')
      }
      return 0
    }
    const { verdict, notChecked } = await run({ clients: [{ name: 'c', model: 'register', command: 'c' }] })
    t.equal(verdict.outcome, outcome, title)
    t.match((outcome === 'passed' ? notChecked : verdict.reasons).join('\n'), /NoHotLoop.* ConfigMap default\/hot/)
  }
})

t.test('a client in a pod is known by its service account', async (t) => {
  const { clients } = parsePlan({
    name: 'p',
    duration: '1s',
    steps: [],
    clients: [{ name: 'c', model: 'set', command: 'c', pod: { name: 'p' } }],
  })
  const violations = () => [{ invariant: 'NoHotLoop', objects: ['ConfigMap default/hot'], resourceVersion: '121' }]
  const excused = []
  for (const writer of [account('client'), account('operator'), admin]) {
    const context = { cluster: stageWith([writer]).stage, findings: new Findings() }
    await excuseOwnWrites(context, { violations, expect: () => excused.push(writer) }, clients, [
      { samples: Array(121).fill({ kind: 'write' }) },
    ])
  }
  t.same(excused, [account('client')])
})
