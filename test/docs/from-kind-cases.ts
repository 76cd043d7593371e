/** Run by from-kind.test.ts as an ordinary user. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'
import { buildImage } from '../support/image-builder.js'
import { baseLayer } from '../support/image-recipes.js'
import { startRegistry } from '../support/registry.js'

const page = 'docs/guides/from-kind.md'
const env = { TROUPE_REGISTRY_MIRRORS: '*=off' }

await t.test('the commands of the guide print what it shows', async (t) => {
  const { block, sh } = docExamples(t, page, env)
  // Each block runs in a new shell.
  const [setPath] = block('Create a cluster', 'sh').split('\n')
  const run = async (heading: string) => (await sh(`${setPath}\n${block(heading, 'sh')}`)).stdout
  t.match(await run('Create a cluster'), excerpt(block('Create a cluster', 'text')))
  t.match(await run('Use the port and the folder'), /\nhello\n$/)
  t.equal(await run('Run a command on a node'), 'index.html\n')
  t.match((await sh('troupe start --config kind.yaml --name kind')).stderr, 'already running')
  await sh('troupe stop --name kind; troupe start --config kind.yaml --name kind')
  t.equal((await sh('kubectl get ingressclass -o name')).stdout, '', 'the file does not bring the add-ons of troupe start')
  t.match(await run('Stop, start and delete'), /\nweb .* kind-worker /)
  t.equal((await sh('kubectl config get-contexts -o name')).stdout, '')
})

const patched = (mirror: string): string => `
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking: {podSubnet: 192.168.0.0/16}
containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri".registry.mirrors."images.test"]
      endpoint = ["${mirror}"]
nodes:
  - extraMounts: [{hostPath: policy.yaml, containerPath: /node/policy.yaml}]
    kubeadmConfigPatches:
      - |
        kind: ClusterConfiguration
        apiServer:
          extraArgs: {audit-policy-file: /pod/policy.yaml, audit-log-path: /var/log/audit.log}
          extraVolumes: [{name: policy, hostPath: /node, mountPath: /pod}]
  - role: worker
    kubeadmConfigPatches: ['{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {max-pods: "7"}}}']
  - role: worker
`

await t.test('a configuration with patches from standard input still applies after a restart in another directory', async (t) => {
  const { dir, sh } = docExamples(t, page, env)
  const registry = await startRegistry()
  t.teardown(registry.stop)
  await registry.push('app:1', await buildImage([baseLayer()], { config: { Cmd: ['sh', '-c', 'trap exit TERM; sleep 600 & wait'] } }))
  writeFileSync(join(dir, 'patched.yaml'), patched(registry.url))
  writeFileSync(join(dir, 'policy.yaml'), '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, verbs: [create]}]}')
  const { stderr } = await sh('cat patched.yaml | troupe up --config=- -d --name ci --node-label ci-worker:a=b --kubeconfig $KUBECONFIG')
  const logs = [...stderr.matchAll(/the log is written to (.*)/g)].map(([, path]) => path)
  t.equal(logs.length, 1, 'the warning is printed once')

  await sh('troupe node remove ci-worker2 --name ci; troupe down --name ci')
  const renamed = await sh('troupe up -d --name ci --node-names x,y,z --config <(cat patched.yaml)', 2)
  t.match(renamed.stderr, 'has the node ci-control-plane, which cannot be renamed to x')
  await sh('cd /; troupe up -d --name ci')
  const { items } = JSON.parse((await sh('kubectl --context kind-ci get nodes -o json')).stdout)
  t.strictSame(
    items.map(({ metadata: { name, labels }, status }) => [
      name,
      labels['node-role.kubernetes.io/control-plane'],
      labels.a,
      status.capacity.pods,
    ]),
    [
      ['ci-control-plane', '', undefined, '110'],
      ['ci-worker', undefined, 'b', '7'],
    ],
  )
  await sh('kubectl run pulled --image=images.test/app:1; kubectl wait pod/pulled --for=condition=Ready --timeout=2m')
  t.match((await sh('kubectl get pod pulled -o wide')).stdout, /192\.168\.\S+ +ci-worker /)
  t.match(readFileSync(logs[0], 'utf8'), '"name":"pulled"')
  await sh('troupe delete --name ci')
  t.match((await sh('troupe up --config - -d < /dev/null', 8)).stderr, '"standard input": it is empty')
})
