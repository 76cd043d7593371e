/** `troupe start`, `stop` and `delete` with the user's kubeconfig, as kubectl sees it. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { troupe as run } from '../support/troupe.js'

const options = { timeout: 300_000, skip: !findTool('kubectl') && 'kubectl is missing' }
const small = ['--runtime', 'sim', '--nodes', '0', '--replicas', '1', '--start-timeout', '5m']
const contexts = (...names) => names.map((name) => `- {name: ${name}, context: {cluster: elsewhere}}\n`).join('')
const mine = `kind: Config\ncurrent-context: work\ncontexts:\n${contexts('work', 'home')}`
t.setTimeout(900_000)

/** Creates a home directory with the kubeconfig `mine`, and returns functions that run troupe and kubectl in it. */
function user(t, more = () => ({})) {
  const home = mkdtempSync(join(tmpdir(), 'troupe-start-'))
  const env = { HOME: home, KUBECONFIG: '', TROUPE_STATE_DIR: join(home, 'state'), XDG_DATA_HOME: join(home, 'data'), ...more(home) }
  const config = join(home, '.kube', 'config')
  mkdirSync(join(home, '.kube'))
  writeFileSync(config, mine)
  async function troupe(...args) {
    const result = await run(args, env)
    if (result.code !== 0) throw new Error(`${args.join(' ')}: ${result.stderr}`)
    return result
  }
  const kubectl = (...args) => execFileSync('kubectl', args, { env: { ...process.env, ...env }, encoding: 'utf8' }).trim()
  t.teardown(async () => {
    for (const name of ['troupe', 'b']) await run(['stop', '--name', name], env)
    rmSync(home, { recursive: true })
  })
  return { home, env, config, troupe, kubectl, current: () => kubectl('config', 'view', '-o', 'jsonpath={.current-context}') }
}

t.test('start, up and down manage one cluster, and delete selects no context', options, async (t) => {
  const { troupe, kubectl, current } = user(t)
  const first = await troupe('start', ...small)
  t.match(first.stderr, 'kubectl uses the context "troupe-troupe", in place of "work".')
  t.match(first.stdout, /Try it:\n {2}kubectl get nodes.*troupe stop/s)
  t.equal(kubectl('get', 'ingressclass', '-o', 'name'), 'ingressclass.networking.k8s.io/troupe', 'the add-ons are on')
  kubectl('create', 'configmap', 'kept')
  t.notMatch((await troupe('start')).stderr, 'in place of', 'a second start succeeds, and replaces nothing')
  await troupe('stop')
  t.equal(current(), 'troupe-troupe', 'kubectl does not fall back to another cluster while this one is stopped')
  await troupe('up', '-d')
  t.match(kubectl('get', 'configmap/kept', 'ingressclass/troupe', '-o', 'name'), /kept\n.*troupe/)
  await troupe('down')
  t.match(JSON.parse((await troupe('start', '--json')).stdout), { runtime: { name: 'sim' } }, 'a remembered option beats the default')
  t.match((await troupe('delete')).stderr, 'kubectl config use-context work\n')
  t.equal(current(), '')
})

t.test('a temporary cluster from a configuration file gets the defaults too', options, async (t) => {
  const { troupe, kubectl, home } = user(t)
  writeFileSync(join(home, 'troupe.yaml'), 'ephemeral: true\n')
  await troupe('start', ...small, '--config', join(home, 'troupe.yaml'))
  t.equal(kubectl('get', 'ingressclass', '-o', 'name'), 'ingressclass.networking.k8s.io/troupe')
})

t.test("delete names the latest context that still exists, but only if the deleted cluster's is current", options, async (t) => {
  const { troupe, kubectl, current } = user(t)
  await troupe('start', ...small, '--addons', 'none')
  t.equal(kubectl('get', 'ingressclass', '-o', 'name'), '')
  kubectl('config', 'use-context', 'home')
  t.match((await troupe('start')).stderr, 'in place of "home"')
  await troupe('start', '--name', 'b', ...small)
  t.notMatch((await troupe('delete')).stderr, 'use-context')
  t.equal(current(), 'troupe-b')
  t.match((await troupe('delete', '--name', 'b')).stderr, 'kubectl config use-context home\n')
  t.equal(current(), '')
})

t.test('with several files in KUBECONFIG, only the first changes, and no later one takes over', options, async (t) => {
  const { troupe, kubectl, current, config, env } = user(t, (home) => ({
    KUBECONFIG: [join(home, 'new'), join(home, '.kube', 'config')].join(delimiter),
  }))
  t.match((await troupe('start', ...small)).stderr, 'in place of "work"')
  t.equal(current(), 'troupe-troupe')
  const { stderr } = await run(['delete'], { ...env, KUBECONFIG: '' })
  t.match(stderr, /kubectl config use-context work --kubeconfig .*new\n/, 'in a shell without the variable')
  t.throws(() => kubectl('get', 'nodes'), /context.*troupe-troupe \(deleted\)/)
  t.equal(readFileSync(config, 'utf8'), mine)
  kubectl('config', 'use-context', 'work')
  t.equal(current(), 'work')
})

t.test('delete names the earlier context after up --kubeconfig, also of a temporary cluster', options, async (t) => {
  const { troupe, current, config } = user(t)
  await troupe('up', '-d', '--ephemeral', '--kubeconfig', config, ...small)
  t.match((await troupe('delete')).stderr, 'kubectl config use-context work\n')
  t.equal(current(), '')
})

t.test("up leaves the kubeconfig alone, and start never merges into another cluster's own file", options, async (t) => {
  const { troupe, env, config } = user(t)
  const { kubeconfig } = JSON.parse((await troupe('up', '-d', '--json', '--name', 'b', ...small)).stdout)
  const before = readFileSync(kubeconfig, 'utf8')
  t.equal(readFileSync(config, 'utf8'), mine)
  env.KUBECONFIG = kubeconfig
  const { stdout, stderr } = await troupe('start', ...small)
  t.equal(readFileSync(kubeconfig, 'utf8'), before)
  t.notMatch(stderr, 'kubectl uses')
  t.match(stdout, `KUBECONFIG=${config}`)
})

t.test('a failed start leaves the context alone', options, async (t) => {
  const { env, config } = user(t)
  t.equal((await run(['start', ...small, '--manifests', 'missing.yaml'], env)).code, 8)
  t.equal(readFileSync(config, 'utf8'), mine)
})
