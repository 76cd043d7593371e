/** An entry of the accepted findings accepts one problem, and keeps accepting it after harmless edits. */
import { join } from 'node:path'
import t from 'tap'
import { checkManifests, textReport } from '../../../src/library/sim.js'
import { rehearse } from './rehearse.js'

t.setTimeout(290_000)

const named = (apiVersion, kind, name, rest) => ({ apiVersion, kind, metadata: { name, namespace: 'default' }, ...rest })
const deployment = (containers = [{ name: 'web', image: 'nginx' }], pod = {}) =>
  named('apps/v1', 'Deployment', 'web', {
    spec: { selector: { matchLabels: { app: 'web' } }, template: { metadata: { labels: { app: 'web' } }, spec: { containers, ...pod } } },
  })
const service = named('v1', 'Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
const route = ([host, number]) => ({
  host,
  http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number } } } }] },
})
const withRoutes = (ports) => [
  deployment(),
  service,
  named('networking.k8s.io/v1', 'Ingress', 'web', { spec: { rules: Object.entries(ports).map(route) } }),
]

const entry = (id) => ({ id, reason: 'Known' })
const check = (objects, ...ids) => rehearse(objects, { steps: ['install', 'validate'], accepted: ids.map(entry) })
const idsOf = ({ findings }) => findings.map(({ id }) => id)

const withRequests = (name, requests) => ({ name, image: 'nginx', resources: { requests } })
const withKeys = (...keys) => [
  deployment([
    { name: 'web', image: 'nginx', env: keys.map((key) => ({ name: key, valueFrom: { configMapKeyRef: { name: 'app', key } } })) },
  ]),
  named('v1', 'ConfigMap', 'app', { data: { present: '1' } }),
]
const cases = {
  'a route': {
    known: withRoutes({ 'old.test': 81 }),
    edited: withRoutes({ 'new.test': 80, 'old.test': 81 }),
    others: [withRoutes({ 'old.test': 81, 'shop.test': 81 }), withRoutes({ 'shop.test': 81 })],
  },
  'an invalid field': {
    known: [deployment([withRequests('web', { cpu: '-1' })])],
    edited: [deployment([withRequests('sidecar', {}), withRequests('web', { cpu: '-1' })])],
    others: [[deployment([withRequests('web', { cpu: '-1', memory: '-1' })])]],
  },
  'an unknown field': {
    known: [deployment(undefined, { hostNetwrk: true })],
    edited: [deployment([{ name: 'web', image: 'nginx:2' }], { hostNetwrk: true })],
    others: [[deployment(undefined, { nodeSelectr: { a: 'b' } })]],
  },
  'a missing key': { known: withKeys('one'), edited: withKeys('present', 'one'), others: [withKeys('one', 'two')] },
}
for (const [name, { known, edited, others }] of Object.entries(cases))
  t.test(name, async (t) => {
    const [id, ...more] = idsOf(await check(known))
    t.strictSame(more, [])
    t.match((await check(edited, id)).findings, [{ id, accepted: 'Known' }])
    for (const other of others) t.equal((await check(other, id)).outcome, 'failed')
  })

t.test('an id of 0.5.0 accepts the only finding that has it, and otherwise none', async (t) => {
  const older = 'broken-link/default/ingress/web'
  t.has(await check(withRoutes({ 'old.test': 81 }), older), { outcome: 'passed', accepted: [{ status: 'found' }] })
  const two = withRoutes({ 'old.test': 81, 'shop.test': 82 })
  const result = await check(two, older)
  t.strictSame([result.outcome, result.accepted[0].replacements], ['failed', idsOf(result)])
  const printed = JSON.parse(`[${/^Entries: +Ambiguous entry: .*?: (\{.*)$/m.exec(textReport(result))[1]}]`)
  t.strictSame(printed, idsOf(result).map(entry))
  t.equal((await check(two, ...idsOf(result))).outcome, 'passed')
})

t.test('an entry does not accept the same mistake in a second application', async (t) => {
  const application = (name) =>
    named('argoproj.io/v1alpha1', 'Application', name, {
      spec: {
        project: 'default',
        source: { repoURL: 'https://git.example.test/shop', path: name },
        destination: { server: 'https://kubernetes.default.svc', namespace: 'default' },
      },
    })
  const yaml = (objects) => objects.map((one) => JSON.stringify(one)).join('\n---\n')
  const app = () => ({ 'app.yaml': yaml(withRoutes({ 'old.test': 81 })) })
  const dir = t.testdir({ '.git': {}, 'apps.yaml': yaml(['staging', 'prod'].map(application)), staging: app(), prod: app() })
  const run = (...ids) => checkManifests(join(dir, 'apps.yaml'), { offline: true, seeds: 1, steps: ['install'], accepted: ids.map(entry) })
  const [id] = idsOf(await check(withRoutes({ 'old.test': 81 })))
  const both = await run(id)
  t.match(both, { outcome: 'failed', applications: [{ status: 'failed' }, { status: 'failed' }] })
  const [first, second] = both.accepted[0].replacements
  t.strictSame([first, second].sort(), [`application/default/prod:${id}`, `application/default/staging:${id}`])
  t.strictSame((await run(first)).applications.map(({ status }) => status).sort(), ['failed', 'passed'])
  t.equal((await run(first, second)).outcome, 'passed')
})
