/** Compares the cluster DNS with the `coredns` on the PATH. TROUPE_SEED and TROUPE_RUNS choose the namespaces of generated Services. */
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { startCluster, until } from '../support/cluster.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { fixedNames, generateObjects, namesOf, queriesOf } from './dns/cases.js'
import { knownDifference } from './dns/known.js'
import { exchange, ip, ports, startServers, version } from './dns/servers.js'

const skip = !version && 'coredns is missing: micromamba install -c conda-forge coredns'
if (!skip) await enterOwnNetwork({ setup: [`address add ${ip}/32 dev lo`] })
const timeout = 900_000
t.setTimeout(timeout)
const { TROUPE_SEED = '1', TROUPE_RUNS = '3' } = process.env

/** Leaves out the order of records, the SOA's serial, and which records a truncated response keeps. */
function summary({ rcode, flag_aa, flag_tc, flag_rd, questions, answers, authorities, additionals }) {
  const text = ({ name, ttl, type, data }) => `${name} ${ttl} ${type} ${JSON.stringify(type === 'SOA' ? { ...data, serial: 0 } : data)}`
  const texts = (records) => (flag_tc ? [] : records.map(text).sort())
  const header = { rcode, flag_aa, flag_tc, flag_rd, question: questions[0]?.name, first: answers[0]?.type }
  return { ...header, answers: texts(answers), authorities: texts(authorities), additionals: texts(additionals) }
}

/** Watches deliver in order, so a server that resolves the last Service and slice has all the others. */
async function untilServed(cluster): Promise<void> {
  const metadata = { namespace: 'last', name: 'last', labels: { 'kubernetes.io/service-name': 'last' } }
  const endpoints = [{ addresses: ['10.8.0.1'] }]
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'last' } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None' } },
    { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, addressType: 'IPv4', endpoints },
  ])
  const query = { name: 'last.last.svc.cluster.local', type: 'A' }
  for (const server of ['coredns', 'troupe']) await until(server, async () => (await exchange(ports[server], query)).answers[0], 40_000)
}

async function generateNames(cluster, random, namespace: string): Promise<string[]> {
  await cluster.apply(generateObjects(random, namespace))
  await cluster.settled()
  return namesOf(random, await cluster.client.list('services', { namespace }), await cluster.client.list('endpointslices', { namespace }))
}

t.test(`the cluster DNS responds as CoreDNS ${version ?? ''} does`, { skip, timeout }, async (t) => {
  const cluster = await startCluster(t, {
    runtime: 'sim',
    nodes: 1,
    kubeApiServer: { 'service-cluster-ip-range': '10.96.0.0/16,fd96::/112' },
  })
  await startServers(t, cluster)
  const random = createRandom(TROUPE_SEED)
  const names = [...fixedNames]
  for (let run = 0; run < Number(TROUPE_RUNS); run++) names.push(...(await generateNames(cluster, random.fork(`${run}`), `run-${run}`)))
  await untilServed(cluster)
  const aliases = await cluster.client.list('services', { allNamespaces: true, fieldSelector: 'spec.type=ExternalName' })

  const counts = {}
  const differences = []
  for (const query of [...new Set(names)].flatMap((name) => queriesOf(random, name))) {
    const [theirs, ours] = (await Promise.all([exchange(ports.coredns, query), exchange(ports.troupe, query)])).map(summary)
    const isBelowExternalName = aliases.some(({ metadata }) =>
      query.name.toLowerCase().includes(`.${metadata.name}.${metadata.namespace}.svc.`),
    )
    const agreement = `equal: ${ours.flag_tc ? 'truncated' : (ours.first ?? ours.rcode)}`
    const outcome = isDeepStrictEqual(ours, theirs)
      ? agreement
      : (knownDifference({ query, ours, theirs, isBelowExternalName }) ?? 'different')
    if (outcome === 'different') differences.push({ query, ours, theirs })
    counts[outcome] = (counts[outcome] ?? 0) + 1
  }
  t.comment(JSON.stringify(counts))
  t.strictSame(differences.slice(0, 5), [], `${differences.length} unlisted differences`)
  for (const kind of ['A', 'AAAA', 'SRV', 'PTR', 'CNAME', 'NOERROR', 'NXDOMAIN', 'truncated'])
    t.ok(counts[`equal: ${kind}`], `compared ${kind}`)
})
