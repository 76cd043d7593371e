/**
 * Tests the benchmark in test/bench/broken-fields/, which changes one field of an application and scores the answer of `why`. The score is
 * 'field' if the answer names the changed field or value, 'object' if it names only the changed object, and otherwise 'miss'. An answer
 * must get no credit for repeating the question.
 */
import t from 'tap'
import { drawChanges, withChange } from '../../bench/broken-fields/changes.js'
import { newRemarks, scoreAnswer } from '../../bench/broken-fields/scoring.js'

const service = { kind: 'Service', metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] } }
const deployment = { kind: 'Deployment', metadata: { name: 'web' }, spec: { paused: false, template: { spec: { nodeName: 'a' } } } }
const objects = [service, deployment]

function changed(index, path, from, to) {
  const change = { id: 'shop-1', operator: 'typo', index, path, from, to }
  return { change, before: objects[index], after: withChange(objects, change)[index] }
}
const line = (kind, name, message, ...blockers) => ({ object: { kind, name }, message, blockers })
const answer = (asked, ...blockers) => ({ asked, explanation: { blockers, checked: ['Service web', 'targetPort 8081'] } }) as never

t.test('changes are repeatable by seed, distinct, cover every leaf, and each alters its object', async (t) => {
  const application = { name: 'shop', objects, surroundings: [] }
  const changes = drawChanges(application, '1', 120)
  t.strictSame(drawChanges(application, '1', 10), changes.slice(0, 10))
  t.notSame(drawChanges(application, '2', 10), changes.slice(0, 10))
  t.equal(new Set(changes.map(({ index, path }) => `${index} ${path}`)).size, 9)
  const results = new Set([objects, ...changes.map((change) => withChange(objects, change))].map((one) => JSON.stringify(one)))
  t.equal(results.size, 121)
})

t.test('why gets credit only for a new line that names the change', async (t) => {
  const port = changed(0, ['spec', 'ports', 0, 'targetPort'], 8080, 8081)
  const score = (...blockers) => scoreAnswer(answer('ingress/web', ...blockers), [], port)
  t.equal(score(), 'miss', 'the list of what was checked does not count')
  t.equal(score(line('Deployment', 'web', 'has no pod on port 8081')), 'miss', 'another kind with the same name')
  t.equal(score(line('Ingress', 'web', 'routes to Service web-2')), 'miss', 'a longer name')
  t.equal(score(line('Service', 'web', 'does not respond on 18081')), 'object')
  t.equal(score(line('Service', 'web', 'leads to port 8081')), 'field')
  const old = answer('ingress/web', line('Service', 'web', 'has one pod'))
  t.equal(scoreAnswer(old, [old], port), 'miss', 'a line that the unchanged application has too')
})

t.test('the object that was asked about counts only as a root cause', async (t) => {
  const node = changed(1, ['spec', 'template', 'spec', 'nodeName'], 'a', undefined)
  const score = (cause) => scoreAnswer(answer('deployment/web', line('Deployment', 'web', 'has 0 of 1 pods', cause)), [], node)
  t.equal(score(line('Pod', 'web-5d78b-abcde', 'waits', line('Secret', 'key', 'does not exist'))), 'miss')
  t.equal(score(line('Pod', 'web-5d78b-abcde', 'is not ready')), 'object')
  t.equal(score(line('Pod', 'web-5d78b-abcde', 'has no nodeName')), 'field')
})

t.test('a finding that only follows a renamed object is not new', async (t) => {
  const checked = (...ids) => ({ outcome: 'failed' as const, findings: ids.map((id) => ({ id, message: '' })), notes: [] })
  const now = checked('drain-outage/default/service/wbe', 'never-ready/default/deployment/web')
  const { findings } = newRemarks(now, checked('drain-outage/default/service/web'), changed(0, ['metadata', 'name'], 'web', 'wbe'))
  t.strictSame(findings, now.findings.slice(1))
})
