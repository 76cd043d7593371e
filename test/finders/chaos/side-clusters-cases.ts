/**
 * Run by side-clusters.test.ts, in its own network namespace. A side cluster is the cluster of any job of a search but the first. Its
 * commands cannot reach the machine's network.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import t from 'tap'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { ephemeralCluster } from '../../../src/finders/chaos/temporary-cluster.js'
import { openImageStore } from '../../../src/library/index.js'

await (await openImageStore()).import(process.env.ARCHIVE)
writeFileSync(
  'web.yaml',
  `apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  containers:
    - name: main
      image: busybox
      env: [{name: ID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}]
      command: [sh, -c, 'cd /tmp; echo $ID >index.html; exec httpd -f']
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}`,
)
const planOf = (script) =>
  parsePlan({
    ...{ name: 'p', duration: '100ms', stableFor: 0 },
    probes: [{ name: 'host', phases: 'before', timeout: '60s', check: { type: 'command', command: ['sh', '-ec', script] } }],
  })
const options = { runtime: 'oci', replicas: 1, sharesThreads: true, manifests: ['web.yaml'] }
const [first, side] = [false, true].map((isSide) =>
  ephemeralCluster({ ...options, isSide }, planOf(':'), new AbortController().signal, { onNotice() {} }),
)
t.teardown(() => Promise.all([first.close(), side.close()]))
const run = async (cluster, script) => (await cluster.run(planOf(script), { mayIdle: true, workload: false, onEvent() {} })).verdict
const get = (port) => `busybox wget -qO- 127.0.0.1:${port}`
const passed = { outcome: 'passed' }

t.test('each cluster serves the same NodePort from its own pod, and has its own API server', { timeout: 300_000 }, async (t) => {
  const isOwn = `id=$($KUBECTL get pod web -o 'jsonpath={.metadata.uid}'); [ "$(${get(30080)})" = "$id" ]; [ $(id -u) = ${process.getuid()} ]`
  t.equal(await first.reasonForOneJob(), undefined)
  t.has(await run(side, `${isOwn}; $KUBECTL delete service web; while ${get(30080)}; do :; done; ! ${get(30080)}`), passed)
  t.notOk(side.hasMissedNetwork(), 'a failed connection to its own closed NodePort is not reported')
  t.has(await run(first, isOwn), passed)
})

t.test("hasMissedNetwork() reports a side cluster's command that needs a server on the machine", { timeout: 300_000 }, async (t) => {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  t.has(await run(side, `! ${get(server.address().port)}`), passed)
  t.ok(side.hasMissedNetwork())
})
