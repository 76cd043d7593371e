/** Tests the search that injects faults into Troupe's own actors: the plans that it generates, and `troupe chaos search`. */
import t from 'tap'
import { actorTypes } from '../../../src/faults/candidates/fault-groups.js'
import { keepingFaults } from '../../../src/finders/chaos/searchable.js'
import { startCluster } from '../../support/cluster.js'
import { docExamples } from '../../support/doc-examples.js'

const timeout = 600_000
t.setTimeout(timeout)
const base = { name: 'p', duration: '1ms' }
const stepsOf = ({ candidates }) => candidates.flatMap(({ plan }) => plan.steps)
const typesOf = (plans) => [...new Set(stepsOf(plans).map(({ fault }) => fault.type))].sort()

t.test('on a running cluster', { timeout }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, apiServers: 2 })
  const plans = (more?, scope?) => cluster.chaos.searchPlans({ ...base, ...more }, scope)
  const leftovers = async () => JSON.stringify([await cluster.client.list('namespaces'), await cluster.client.list('persistentvolumes')])

  await t.test('without a workload, a search defaults to actor faults, unless it names a namespace or workload faults', async (t) => {
    const found = await plans()
    t.strictSame(typesOf(found), [...actorTypes].sort())
    t.ok(found.candidates.every(({ plan }) => plan.contention && plan.durationMs < 10_000))
    t.equal(new Set(found.candidates.map(({ title }) => title)).size, found.candidates.length)
    t.match(found.skipped, [/has no workload/])
    t.strictSame(await plans(), found)
    t.notSame(stepsOf(await plans({ seed: 2 })), stepsOf(found))
    t.strictSame(typesOf(await plans({}, { faults: ['hang'] })), ['hang'])
    for (const scope of [{ faults: ['default'] }, { faults: ['actors', 'drain'] }, { namespaces: ['default'] }])
      await t.rejects(plans({}, scope), /no running workload/)
  })

  await t.test('a run with competing clients fails as not linearizable if the API applies requests twice', { timeout }, async (t) => {
    const steps = [{ fault: { type: 'api-applied-twice', requests: { resource: ['podtemplates', 'configmaps'] } } }]
    const { verdict } = await cluster.chaos.run({ ...base, duration: '4s', contention: true, steps }).result
    t.match(verdict, { outcome: 'failed', reasons: [/Linearizable/] })
  })

  await t.test('a cancelled run removes its objects', { timeout }, async (t) => {
    const cancel = new AbortController()
    const onEvent = ({ phase }) => phase === 'during' && cancel.abort()
    const { verdict } = await cluster.chaos.run({ ...base, duration: '1m', contention: true }, { signal: cancel.signal, onEvent }).result
    t.equal(verdict.outcome, 'aborted')
    await cluster.settled()
    t.notMatch(await leftovers(), 'troupe-chaos')
  })

  await t.test('a search with a workload that is not running is refused, and does not fall back to actor faults', async (t) => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { nodeSelector: { absent: 'yes' }, containers: [{ name: 'web', image: 'nginx' }] } }
    await cluster.apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template },
    })
    await t.rejects(plans(), /no running workload/)
    await cluster.client.delete('deployment/web')
  })

  await t.test('with a workload, actor faults are opt-in, and probes spare the kubelets, proxies and DNS', { timeout }, async (t) => {
    await cluster.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web' },
      spec: { containers: [{ name: 'web', image: 'nginx' }] },
    })
    await cluster.waitFor('pod/web', 'Ready')
    t.notOk(typesOf(await plans()).includes('kill'))
    const both = typesOf(await plans({}, { faults: ['default', 'actors'] }))
    t.ok(both.includes('kill') && both.includes('container-kill'))
    const probes = [
      {
        name: 'needs-the-api',
        phases: 'during',
        every: '200ms',
        timeout: '500ms',
        check: { type: 'object', path: '/api/v1/namespaces/default/pods/web' },
      },
    ]
    const probed = await plans({ probes }, { faults: ['actors'] })
    t.notMatch(JSON.stringify(stepsOf(probed)), /kubelet|proxy-|dns/)
    const pausing = (await plans({ probes }, { faults: ['pause'] })).candidates.find(({ title }) => title.includes('pause the whole store'))
    const { verdict } = await cluster.chaos.run(pausing.plan).result
    t.match(verdict.reasons.join(), 'needs-the-api')
  })

  await t.test('a search does not switch to actor faults when its workload disappears', async (t) => {
    const ofSearch = keepingFaults(cluster.chaos, [])
    t.ok(typesOf(await ofSearch(base, {})).includes('container-kill'))
    await cluster.client.delete('pod/web')
    await cluster.settled()
    t.ok(typesOf(await plans()).includes('kill'))
    await t.rejects(ofSearch(base, {}), /no running workload/)
  })
})

t.test('troupe chaos search saves and resumes a search, and refuses conflicting flags', { timeout }, async (t) => {
  const { sh } = docExamples(t, 'README.md')
  const search = 'troupe chaos search --budget 1s'
  const partial = JSON.parse((await sh(`${search} --save-plan last.json --resume search.json --json`, 7)).stdout)
  t.match(partial.search, { tries: [{ title: /^kill the store's leader/, outcome: 'passed' }] })
  t.match(partial.search.reasons.join(), /no result for \d+ of \d+ simulated runs.*no result for a strong fault/)
  t.ok(partial.plan.durationMs < 10_000)
  t.match((await sh('troupe chaos run last.json --ephemeral')).stdout, 'requests of competing clients')
  t.match(JSON.stringify(partial.plan), 'apiserver-2', 'two API servers are the default')
  t.notMatch((await sh(`${search} --api-servers 1 --dry-run`)).stdout, 'apiserver-2')
  t.match((await sh(`${search} --faults kill --dry-run`)).stdout, /^Plans .*^Left out +simulated runs: /ms)

  const resumed = JSON.parse((await sh(`${search} --resume search.json --allow-partial --json`)).stdout).search
  t.strictSame([resumed.seed, resumed.tries[0]], [partial.search.seed, partial.search.tries[0]])
  t.match(resumed.tries[1], { number: 2, outcome: 'passed' })
  t.not(resumed.tries[1].title, resumed.tries[0].title)
  t.match((await sh(`${search} --resume search.json --faults kill`, 2)).stderr, /Cannot resume "search.json": its search had another/)
  t.match((await sh(`${search} --resume last.json`, 2)).stderr, /not a file that --resume has written/)
  t.match((await sh('cat last.json')).stdout, '"steps"', 'that file is left alone')
  for (const flags of ['--faults default,actors', '--namespace shop', '--shard 1/2', '--seed 1 --shard 3/2', '--faults kill --jobs 2'])
    t.match((await sh(`${search} ${flags}`, 2)).stderr, /Cannot search: (these faults need )?--/, flags)
})
