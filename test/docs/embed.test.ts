/** Runs the examples of the embedding and envtest guides as typed, and checks what the guide says about the test runners. */

import assert from 'node:assert/strict'
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { simulateCluster } from '../../src/library/sim.js'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

t.setTimeout(600_000)
t.beforeEach((t) => t.setTimeout(240_000))

function project(page) {
  const examples = docExamples(t, page)
  writeFileSync(join(examples.dir, 'package.json'), '{}')
  for (const name of ['vitest', '@kubernetes', '.bin/vitest', '.bin/jest'])
    symlinkSync(resolve(import.meta.dirname, '../../../node_modules', name), join(examples.dir, 'node_modules', name))
  return examples
}

const { dir, sh, block } = project('docs/guides/embed.md')
const operator = project('docs/guides/embed.md')

const withoutPool = '--config={} --env=troupe/jest-environment --globalTeardown=troupe/jest-teardown --testTimeout=60000'
writeFileSync(join(dir, 'plain.config.mjs'), 'export default {}')

t.test('node:test', async (t) => t.match((await sh(block('Write a first test', 'sh'))).stdout, /pass 3/))
t.test('Vitest', async (t) => t.match((await sh(block('Vitest', 'sh'))).stdout, /2 passed/))
t.test('Jest', async (t) => t.match((await sh(block('Jest', 'sh'))).stderr, /2 passed/))
t.test('faults', async (t) => t.match((await sh(block('Inject faults', 'sh'))).stdout, /2 passed/))
t.test('settled()', async (t) => t.match((await sh('node --test settled.node.mjs')).stdout, /pass 1/))
t.test('a reset by hand', async (t) => t.equal((await sh('node reset.mjs')).stdout, 'true\n'))
t.test('Jest in band has stopped the cluster when its run ends', async (t) => {
  const source = `const cluster = require('troupe/jest').useCluster({ nodes: 0, runtime: 'sim', replicas: 1 })
    test('runs', () => require('node:fs').writeFileSync('last.log', cluster.dataDir))`
  writeFileSync(join(dir, 'last.test.js'), source)
  // Jest's warning depends on the time that the stop takes. An exit at the end of the run shows whether Jest waited.
  await sh(`jest ${withoutPool} --runInBand --forceExit last.test`)
  t.notOk(existsSync(readFileSync(join(dir, 'last.log'), 'utf8')))
})
t.test('the operator', async (t) => t.match((await operator.sh(operator.block('Test an operator', 'sh'))).stdout, /pass 5/))

t.test('any other suite', { skip: noKubectl() }, async (t) => {
  const { sh, block } = project('docs/guides/envtest.md')
  t.match((await sh(block('Run any other suite', 'sh'))).stdout, block('Run any other suite', 'text'))
})

t.test('a script resets to a checkpoint with an added node', { skip: noKubectl() }, async (t) => {
  const script = `troupe up --runtime sim --nodes 1 --manifests web.yaml -- sh -ec '
    troupe node add gpu-1 --label pool=gpu --capacity example.com/gpu=2
    troupe checkpoint two-nodes
    kubectl create cronjob hourly --image busybox --schedule @hourly
    troupe kill scheduler
    troupe reset two-nodes
    kubectl get nodes,deployments,cronjobs -o name'`
  t.match((await sh(script)).stdout, /hourly created\n(.*\n)?node\/gpu-1\nnode\/node-1\ndeployment.apps\/web\n$/)
})

t.test('connectCluster(), and the test API over HTTPS', { skip: noKubectl() }, async (t) => {
  const reference = project('docs/reference/test-api.md')
  t.match((await sh(block('Connect to a running cluster', 'sh'))).stdout, /node-1,spare\nnode-1\n$/)
  t.match((await reference.sh(reference.block('Requests', 'sh'))).stdout, /configmap\/kept\nconfigmap\/kube-root-ca.crt\n$/)
})

const runners = {
  vitest: {
    extension: 'mjs',
    head: "import { useCluster } from 'troupe/vitest'; import fs from 'node:fs'; vi.useFakeTimers()",
    flags: 'run --config plain.config.mjs --globals --no-isolate --maxWorkers 1 --testTimeout 60000 --hookTimeout 60000',
  },
  jest: {
    extension: 'js',
    head: "const { useCluster } = require('troupe/jest'), fs = require('node:fs'); jest.useFakeTimers()",
    flags: `${withoutPool} --runInBand`,
  },
}

for (const [runner, { extension, head, flags }] of Object.entries(runners))
  t.test(`${runner}: two files share a cluster under fake timers, and a failure shows diagnostics`, async (t) => {
    const source = `${head}
      const cluster = useCluster({ nodes: 0, runtime: 'sim', replicas: 1 })
      beforeAll(() => cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'once-per-file' } }))
      afterAll(() => cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'left-by-afterall' } }))
      test('fails', async () => {
        await cluster.apply('web.yaml')
        expect(1).toBe(2)
      })
      test('passes', async () => {
        expect(await cluster.client.list('deployments')).toEqual([])
        await cluster.client.get('secret/once-per-file')
        fs.appendFileSync('${runner}.log', cluster.dataDir + '\\n')
      })`
    for (const name of ['a', 'b']) writeFileSync(join(dir, `shared-${runner}-${name}.test.${extension}`), source)
    const { stdout, stderr } = await sh(`NO_COLOR=1 ${runner} ${flags} shared-${runner}`, 1)
    t.match(stdout + stderr, /Tests:? +2 failed.* 2 passed/)
    t.match(stdout + stderr, /when the test failed:\s+(Waiting|Stuck):\s+Deployment web .*Deployments:\s+default\/web 0\/2 ready/s)
    const [first, second] = readFileSync(join(dir, `${runner}.log`), 'utf8').split('\n')
    t.equal(second, first)
    t.notOk(existsSync(first), 'the cluster was stopped')
  })

for (const [runner, { extension, head, flags }] of Object.entries(runners))
  t.test(`${runner}: a seed fails and replays, and so does a fault that hits nothing`, async (t) => {
    const source = `${head}
      ${runner === 'jest' ? "const { simulateCluster } = require('troupe/sim')" : "import { simulateCluster } from 'troupe/sim'"}
      const options = { nodes: 0, runtime: 'sim', replicas: 1 }
      const cluster = useCluster(options)
      test('misses', () => cluster.chaos.inject({ type: 'api-error', code: 500, requests: { resource: 'secrets', verb: 'create' } }))
      test('sleeps', () => simulateCluster(options, () => void Math.random()))
      test('seeds', () => simulateCluster({ ...options, seeds: 50 }, async (cluster) => {
        console.log('a log line is no disorder')
        expect((await cluster.client.get('namespace/default')).metadata.uid).toMatch(/^[0-9]/)
      }))`
    writeFileSync(join(dir, `seeded-${runner}.test.${extension}`), source)
    const run = (variable) => sh(`NO_COLOR=1 ${variable} ${runner} ${flags} seeded-${runner} 2>&1`, 1).then(({ stdout }) => stdout)
    const output = await run('')
    t.match(output, /never took effect/)
    t.match(output, new RegExp(`used Math.random\\(\\) at \\S*seeded-${runner}.test.${extension}:6:`))
    const [, seed, uid] = /Seed (\d+) failed \(run \d+ of 50\): expect.*?\b([a-f][\da-f]{7})-/s.exec(output)
    t.match(await run(`TROUPE_SEED=${seed}`), new RegExp(`Seed ${seed} failed: expect.*${uid}.*To see its trace`, 's'))
  })

t.test("the guide's tests that need no socket pass in the simulator, twice alike", async (t) => {
  const asyncFunction = (async () => {}).constructor
  const matchers = (value) => ({ toEqual: (other) => assert.deepEqual(value, other) })
  const tests = ['web.node.mjs', 'web.spec.mjs', 'settled.node.mjs', 'faults.spec.mts']
    .flatMap((file) => [...readFileSync(join(dir, file), 'utf8').matchAll(/^test\(([^\n]*), async \(\) => \{\n(.*?)^\}\)/gms)])
    .map(([, name, body]) => ({ name, body }))
  const byHand = readFileSync(join(dir, 'reset.mjs'), 'utf8')
    .replace(/^import .*|^const cluster .*/gm, '')
    .replace('console.log', 'assert.ok')
  tests.push({ name: 'reset', body: `await cluster.apply('web.yaml')\n${byHand}` })
  const socketless = tests.filter(({ body }) => !body.includes('kubeconfigFor'))
  t.equal(socketless.length, 8)
  for (const { name, body } of socketless) {
    const test = asyncFunction('cluster', 'assert', 'expect', body.replaceAll("'web.yaml'", JSON.stringify(join(dir, 'web.yaml'))))
    const hashes = async () =>
      (await simulateCluster({ nodes: 1, seeds: 2 }, (cluster) => test(cluster, assert, matchers))).runs.map(({ hash }) => hash)
    t.same(await hashes(), await hashes(), name)
  }
})

t.test('two commands with clusters of the same name each reach their own', async (t) => {
  const script = `
    troupe node add $1; touch $1; until [ -e left ] && [ -e right ]; do sleep 0.1; done
    troupe node stop $1 --name ci; troupe node list --json
    troupe ps | grep -c kubelet-
    troupe node start other || echo $?
    troupe down; troupe status || echo $?`
  writeFileSync(join(dir, 'inside.sh'), script)
  const run = async (name) => {
    const { stdout } = await sh(`troupe up --name ci --runtime sim --nodes 0 --disable controllers -- sh -e inside.sh ${name}`)
    t.equal(stdout, `${name}\n[{"name":"${name}","state":"stopped"}]\n1\n4\n3\n`)
  }
  await Promise.all([run('left'), run('right')])
})

t.test('the start timeout names the actor', async (t) => {
  const { stderr } = await sh('troupe up --runtime sim --nodes 0 --start-timeout 1ms -- true', 1)
  t.match(stderr, /within 1 ms.*Waiting for .*apiserver \(/)
})
