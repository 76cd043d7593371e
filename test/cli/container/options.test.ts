/** What `troupe up --in` does before it has a container. No engine is on the PATH of these commands. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { buildProxy, loopbackPorts } from '../../../src/cli/container/environment.js'
import { gatherInputs } from '../../../src/cli/container/inputs.js'
import { leaveRootGroup, listenerAddress } from '../../../src/cli/container/machine.js'
import { checkContainerOptions } from '../../../src/cli/container/options.js'
import { publishedInside } from '../../../src/cli/container/ports.js'
import { parsePublish } from '../../../src/cluster/config/published-ports.js'
import { createCluster } from '../../../src/library/index.js'
import { troupe } from '../../support/troupe.js'

t.test('the cluster inside publishes the ports for which a node is named, and UDP is refused', async (t) => {
  t.strictSame(publishedInside(['8080:80', '8081:80@node-2', '8443:443'].map(parsePublish)), ['0:80', '0:80@node-2'])
  t.throws(() => checkContainerOptions({ publish: ['53/udp'] }), /only TCP/)
  t.throws(() => checkContainerOptions({ publish: ['8080:80@node-9'] }), /"8080:80@node-9"/)
})

t.test('options that cannot work in a container are refused by name', async (t) => {
  const refused = {
    '--data-dir': { dataDir: 'a' },
    '--backup-dir': { backup: { directory: 'a' } },
    '--store': { store: { etcd: { endpoints: ['http://127.0.0.1:2379'] } } },
    '--host': { host: '0.0.0.0' },
    '--advertise-address': { advertiseAddress: '192.0.2.1' },
    '--runtime sim': { runtime: 'sim' },
    '--audit-log-path': { kubeApiServer: { 'audit-log-path': 'a.log' } },
    '--pod-manifest-path': { kubelet: { 'pod-manifest-path': 'pods' } },
  }
  for (const [flag, options] of Object.entries(refused))
    t.throws(() => checkContainerOptions(options), { code: 'InvalidOption', message: `${flag} with --in` })
  t.doesNotThrow(() => checkContainerOptions({ runtime: 'oci,process', host: '127.0.0.1', kubeApiServer: { 'audit-log-path': '-' } }))
  await t.rejects(createCluster({ container: { engine: 'docker' } }), { code: 'InvalidOption', message: /troupe up/ })
})

t.test("the host's files and registry settings are copied", async (t) => {
  const pem = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'
  const dir = t.testdir({ 'tokens.csv': '', 'ca.pem': pem, 'certs.d': { 'registry.example': { 'ca.crt': pem } } })
  const env = { NODE_EXTRA_CA_CERTS: join(dir, 'ca.pem'), DOCKER_CONFIG: dir, https_proxy: 'http://localhost:3128', SECRET: 'no' }
  const options = {
    kubeApiServer: { 'token-auth-file': join(dir, 'tokens.csv'), 'anonymous-auth': false },
    addonOptions: { logs: { caFile: join(dir, 'ca.pem') } },
    manifests: '{ apiVersion: v1, kind: Namespace, metadata: { name: a } }',
  }
  const { inputs, hostPorts } = await gatherInputs(options, undefined, env)
  const request = JSON.parse(inputs.get('start.json'))
  const sourceOf = (path) => inputs.get(path.replace('/etc/troupe/', ''))
  t.equal(sourceOf(request.options.kubeApiServer['token-auth-file']), join(dir, 'tokens.csv'))
  t.equal(sourceOf(request.options.addonOptions.logs.caFile), join(dir, 'ca.pem'))
  t.match(request.options, { runtime: 'oci', kubeApiServer: { 'anonymous-auth': false }, manifests: [{ kind: 'Namespace' }] })
  t.same([request.env, hostPorts], [{ https_proxy: env.https_proxy }, [3128]])
  t.match(inputs.get('ca-bundle.pem').toString(), pem)
  t.match(inputs.get('certs.d/registry.example/ca.crt').toString(), pem)
  await t.rejects(gatherInputs({ kubelet: { config: join(dir, 'absent') } }, undefined, env), { code: 'FileUnusable', message: /absent/ })
})

t.test("only the loopback ports that the variables name lead to the host, and a build's proxy is not on its command line", async (t) => {
  const env = {
    HTTPS_PROXY: 'ann:secret@127.0.0.1:3128',
    HTTP_PROXY: 'http://proxy.example:8080',
    NO_PROXY: 'localhost:22',
    TROUPE_REGISTRY_MIRRORS: 'docker.io=http://localhost:5000/hub,*=https://mirror.example,quay.io=off',
    TROUPE_INSECURE_REGISTRIES: 'localhost:5001',
  }
  t.same(loopbackPorts(env), [3128, 5000, 5001])
  t.match(buildProxy({ hostNetwork: 'host' }, env).args.join(' '), /^(--build-arg \w+ ){3}--network host$/)
  t.match(buildProxy({ hostNetwork: 'virtual-machine' }, env).env, {
    HTTPS_PROXY: 'http://ann:secret@host.docker.internal:3128',
    HTTP_PROXY: env.HTTP_PROXY,
  })
})

t.test('a published port leads to the lowest loopback address that serves it', async (t) => {
  const table = (...rows) => rows.map(([address, state], i) => `   ${i}: ${address} 00000000:0000 ${state} 00000000:00000000`).join('\n')
  const balancers = [
    ['0201FE7F:0050', '0A'],
    ['0900FE7F:0050', '0A'],
    ['0100007F:0050', '01'],
    ['0200580A:0050', '0A'],
  ]
  t.equal(listenerAddress(table(...balancers), 80), '127.254.0.9')
  t.equal(listenerAddress(table(...balancers, ['0100007F:0050', '0A']), 80), '127.0.0.1')
  t.equal(listenerAddress(table(...balancers), 81), '127.0.0.1')
})

t.test('the processes leave the root group on cgroup v2 only', async (t) => {
  const dir = t.testdir({ v1: { memory: {} }, v2: { 'cgroup.controllers': 'cpu memory', 'cgroup.procs': '0\n1\n' } })
  for (const version of ['v1', 'v2']) leaveRootGroup(join(dir, version))
  t.equal(readFileSync(join(dir, 'v2/init/cgroup.procs'), 'utf8'), '1')
  t.notOk(existsSync(join(dir, 'v1/init')))
})

t.test('the command names what is wrong, and leaves no cluster', async (t) => {
  const dir = t.testdir({
    data: { troupe: { native: { version: '1\n', 'state.json': '{"runtime":"process"}', 'options.json': '{"options":{}}' } } },
  })
  const env = { PATH: dir, XDG_DATA_HOME: join(dir, 'data'), TROUPE_STATE_DIR: join(dir, 'state') }
  const [missing, unknown, alone, native] = await Promise.all(
    ['--in docker', '--in lxc', '--base-image a', '--in podman --name native'].map((line) => troupe(['up', ...line.split(' ')], env)),
  )
  t.match(missing, { code: 5, stderr: /Cannot run docker: it is not installed/ })
  t.match(unknown, { code: 2, stderr: /docker.*podman/ })
  t.match(alone, { code: 2, stderr: /--base-image needs --in/ })
  t.match(native, { code: 2, stderr: /"native" was created without --in/ })
  t.same(
    JSON.parse((await troupe(['list', '--json'], env)).stdout).map(({ name }) => name),
    ['native'],
  )
})
