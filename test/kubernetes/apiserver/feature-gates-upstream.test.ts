/** Compares Troupe with upstream's kube-apiserver while every gate that can be changed has the value that is not its default. */
import t from 'tap'
import { type GateName, gateAt, gateTable } from '../../../src/kubernetes/api/gates/history.js'
import { discovery, type Items, rbac } from '../../oracle/documents.js'
import { noOracle, type Send, Servers } from '../../oracle/servers.js'
import { until } from '../../support/cluster.js'
import { changeable, gateCases, runCase } from '../../support/gate-cases.js'

t.setTimeout(300_000)

const version = '1.34'
const flag = (on: boolean): string[] => changeable(version, on).map((name) => `${name}=${on}`)
const beta = 'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList'

/** What the gates change outside objects. */
async function endpoints(send: Send): Promise<Items> {
  const get = (path: string, headers = {}) => send('GET', path, undefined, headers)
  const leases = '/apis/coordination.k8s.io/v1/leases?labelSelector=apiserver.kubernetes.io/identity'
  return new Map(
    Object.entries({
      flagz: (await get('/flagz', { accept: 'text/plain' })).status,
      statusz: (await get('/statusz', { accept: 'text/plain' })).status,
      betaDiscovery: (await get('/api', { accept: beta })).headers['content-type'],
      identityLeases: (await get(leases)).body.items.length,
      watchList: (await get('/api/v1/pods?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan')).body.message,
      hasEnums: (await get('/openapi/v3/apis/node.k8s.io/v1')).text.includes('"enum"'),
      compression: (await get('/apis/rbac.authorization.k8s.io/v1/clusterroles?pretty=1', { 'accept-encoding': 'gzip' })).headers[
        'content-encoding'
      ],
    }),
  )
}

async function responses(send: Send): Promise<Items> {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' }, automountServiceAccountToken: false }
  await until(
    'the account exists',
    async () => (await send('POST', '/api/v1/namespaces/default/serviceaccounts', account)).status === 409,
    30_000,
  )
  const items: Items = new Map()
  for (const [i, one] of gateCases.entries()) {
    // The conditions of a new CRD depend on how far its controllers have come.
    if (one.gate === 'CRDObservedGenerationTracking') continue
    const text = JSON.stringify(await runCase(send, one, i)).replace(/20\d\d-\d\d-\d\dT[\d:]{8}Z/g, 'TIME')
    // Troupe prints a pod template with the Go fields of the newest release.
    items.set(`${one.gate} ${i}`, JSON.parse(text.replace(/(spec\.template: Invalid value: ).*(: field is immutable)/, '$1TEMPLATE$2')))
  }
  return items
}

/** The stage and value of each gate, as the server's metrics report them. */
async function reportedGates(upstream: Send): Promise<Record<string, string>> {
  const lines = (await upstream('GET', '/metrics')).text.matchAll(/^kubernetes_feature_enabled\{name="(\w+)",stage="(\w*)"\} (\d)/gm)
  return Object.fromEntries(
    [...lines].filter(([, name]) => !/^All(Alpha|Beta)$/.test(name)).map(([, name, stage, value]) => [name, `${stage || 'GA'} ${value}`]),
  )
}

const flags = [...flag(false), ...flag(true)]

t.test('with the gates changed, Troupe answers as upstream does', { skip: noOracle }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream, troupe } = await servers.start({
    'feature-gates': flags.join(),
    'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
  })

  const expected = (Object.keys(gateTable) as GateName[]).flatMap((name) => {
    const state = gateAt(name, version)
    const isChanged = flags.some((one) => one.startsWith(`${name}=`))
    return state ? [[name, `${state.stage.toUpperCase()} ${Number(state.isOn !== isChanged)}`]] : []
  })
  t.strictSame(await reportedGates(upstream), Object.fromEntries(expected), 'the table has the same gates, stages and defaults')

  for (const read of [discovery, rbac, endpoints, responses]) {
    const [theirs, ours] = await Promise.all([read(upstream), read(troupe)])
    for (const name of new Set([...theirs.keys(), ...ours.keys()])) t.strictSame(ours.get(name), theirs.get(name), `${read.name}: ${name}`)
  }
})
