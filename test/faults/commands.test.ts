/** `troupe chaos heal`, `logs` and `events`, as typed. */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const timeout = 400_000
t.setTimeout(timeout)

t.test('heal works without the API server and outlasts a restart; logs show a crash', { timeout, skip: noKubectl() }, async (t) => {
  const { up, sh } = docExamples(t, 'docs/guides/chaos.md')
  const start = () => up('troupe up --chaos --runtime sim --nodes 0 --data-dir data')
  const spec = { duration: '1h', workload: false, steps: [{ at: '1s', fault: { type: 'api-error', code: 503, requests: {} } }] }
  await start()
  await sh(
    `echo '${JSON.stringify({ apiVersion: 'troupe.dev/v1alpha1', kind: 'ChaosPlan', metadata: { name: 'outage' }, spec })}' | kubectl create --validate=false -f -`,
  )
  await sh('while kubectl get --raw /api/v1/namespaces; do sleep 0.5; done')
  t.equal((await sh('troupe chaos heal')).stdout, 'chaosplan/default/outage healed\n')
  // Without its status, only the data directory knows that the object was healed.
  await sh('kubectl get --raw /api/v1/namespaces; troupe down')
  await start()
  await sh(`kubectl patch chaosplan outage --subresource=status --type=merge -p '{"status":null}'`)
  await sh(`kubectl wait --timeout=60s --for=jsonpath='{.status.conditions[1].reason}'=Healed chaosplan/outage`)

  const following = sh('troupe logs store-1 -f')
  // Several rounds, because on a slow machine no write may reach the disk during one of them.
  await sh(
    'echo "{name: torn, duration: 5s, steps: [{fault: {type: disk-torn-write, actors: store-1}, for: 500ms, every: 2s}]}" >plan.yaml',
  )
  t.match((await sh('troupe chaos run plan.yaml --junit out.xml >&2; cat out.xml')).stdout, /<testsuite name="torn" tests="2" failures="0"/)
  t.match((await sh('troupe events --json --tail 1 store-1')).stdout, /^\{"kind":"event".*"type":"running".*\n$/)
  t.match((await sh('! troupe logs typo')).stderr, /No actor is named "typo"/)
  await sh('troupe down')
  t.match((await following).stdout, /store-1: ended \(crashed.*\n.*\n +at [\s\S]*store-1: running/)
})

t.test('an interrupted run heals its faults and still writes its reports', { timeout }, async (t) => {
  const { up, sh } = docExamples(t, 'docs/guides/chaos.md')
  await up('troupe up --runtime sim --nodes 0')
  const { stdout } = await sh(`echo "{name: long, duration: 1h, steps: [{fault: {type: pause, actors: scheduler}}]}" >plan.yaml
    troupe chaos run plan.yaml --verbose --junit out.xml 2>progress &
    until grep -qs 1-pause progress; do sleep 0.2; done
    kill -TERM $!; wait $! || echo "exit $?"; cat out.xml; troupe chaos heal; troupe down`)
  t.match(
    stdout,
    /^Aborted: [\s\S]*whether the cluster recovers[\s\S]*Outcome: aborted.*\nexit 6\n[\s\S]*<failure type="aborted"[\s\S]*No fault was active/m,
  )
})

t.test('a directed search accepts a bound volume, whose claim has another uid in each run', { timeout }, async (t) => {
  const { dir, sh } = docExamples(t, 'docs/guides/chaos.md')
  const scenario = `import { resourceType } from 'troupe/sim'
    const volumes = resourceType('v1', 'persistentvolumes', 'PersistentVolume', false)
    const claims = resourceType('v1', 'persistentvolumeclaims', 'PersistentVolumeClaim')
    const [size, common] = [{ storage: '1Gi' }, { storageClassName: 'manual', accessModes: ['ReadWriteOnce'] }]
    export const scenario = { name: 'bind', topology: 'cluster', nodes: 1, async run({ client, until }) {
      const create = (type, metadata, spec) => until('created', () =>
        client.create(type, { apiVersion: 'v1', kind: type.kind, metadata, spec }).then(() => true, (error) => error.status?.reason === 'AlreadyExists'))
      await create(volumes, { name: 'disk' }, { ...common, capacity: size, hostPath: { path: '/data' } })
      await until('available', async () => (await client.get(volumes, 'disk')).status?.phase === 'Available')
      await create(claims, { name: 'data', namespace: 'default' }, { ...common, resources: { requests: size } })
      await until('bound', async () => (await client.get(volumes, 'disk')).status.phase === 'Bound')
    } }`
  writeFileSync(`${dir}/bind.mjs`, scenario)
  t.match(
    (await sh('troupe sim --scenario-file bind.mjs --strategy directed --points 6 2>&1', 7)).stdout,
    /^Outcome: inconclusive \(6 points in .*: 0 failed/m,
  )
})
