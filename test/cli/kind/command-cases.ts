/** Run by command.test.ts as an ordinary user. */
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { baseLayer } from '../../support/image-recipes.js'
import { kindProject } from './project.js'

const { dir, folder, sh, out, errorOf } = await kindProject(t, { STORAGE_DRIVER: 'vfs' })
const header = 'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n'
const read = (name: string) => readFileSync(join(dir, name), 'utf8')

await t.test('without a cluster, the commands print the messages and exit codes of kind', async (t) => {
  t.strictSame(await sh('kind get clusters'), { code: 0, stdout: '', stderr: 'No kind clusters found.\n' })
  t.strictSame(await sh('kind get nodes -q; kind -q delete cluster'), { code: 0, stdout: '', stderr: '' })
  t.strictSame(await sh('kind -q get kubeconfig', 1), { code: 1, stdout: '', stderr: '' })
  t.match(await out(`cp ${folder}/kind kind-v1; ./kind-v1 version; kind version -q`), /^kind v(\S+) Troupe linux\/\w+\n\1\n$/)
  t.match(await errorOf('kind export logs'), 'ERROR: unknown cluster "kind"')
  t.match(await errorOf('kind create cluster --name ../A'), 'is not a valid cluster name')
  t.match(await sh('kind create', 1), { stdout: /Available Commands/, stderr: 'ERROR: Subcommand is required' })
})

await t.test('a failed start leaves nothing, unless it is retained', async (t) => {
  const busy = createServer().listen(7443, '127.0.0.1')
  await once(busy, 'listening')
  t.teardown(() => busy.close())
  writeFileSync(join(dir, 'busy.yaml'), `${header}name: busy\nnetworking: {apiServerPort: 7443}`)
  const left = () => out('kind -q get clusters; ls .local/share/troupe')
  t.match(await errorOf('kind create cluster --config busy.yaml'), /ERROR: failed to create cluster: .*7443/)
  t.equal(await left(), '')
  await sh('kind create cluster --config busy.yaml --retain', 1)
  t.equal(await out('kind -q get clusters'), 'busy\n')
  t.match(await errorOf('kind create cluster -n busy'), 'node(s) already exist for a cluster with the name "busy"')
  await sh('kind export logs failed -n busy', 1)
  t.match(read('failed/up.log'), '7443')
  await sh('kind delete cluster -n busy')
  t.equal(await left(), '')
  t.notOk(existsSync(join(dir, 'kubeconfig')))
})

await t.test('a kubeconfig entry that the real kind wrote is neither replaced nor deleted', async (t) => {
  const text = 'clusters: [{name: kind-real, cluster: {server: "https://127.0.0.1:1"}}]\n'
  writeFileSync(join(dir, 'real'), text)
  t.match(await errorOf('kind create cluster -n real --kubeconfig real'), 'was not written by Troupe')
  await sh('kind delete cluster -n real --kubeconfig real')
  t.equal(read('real'), text)
})

const name = 'v1.35'

await t.test('create merges into the first kubeconfig that exists', async (t) => {
  writeFileSync(join(dir, 'kubeconfig'), '# mine\ncontexts:\n- {name: other, context: {cluster: other}}\ncurrent-context: other\n')
  const create = `KIND_CLUSTER_NAME=${name} KUBECONFIG=absent:kubeconfig kind create cluster --config=- --image kindest/node:v1.35.1 --wait 1m`
  t.match(await sh(`${create} <<END\n${header}name: file\nnodes: [{}, {role: worker}]\nEND`), {
    stdout: /^$/,
    stderr: /context to "kind-v1.35"/,
  })
  t.notOk(existsSync(join(dir, 'absent')))
  t.match(read('kubeconfig'), /^# mine\n/)
  t.equal(await out('kind get clusters; kind get nodes -A'), `${name}\n${name}-control-plane\n${name}-worker\n`)
  t.match(await out('kubectl get nodes'), /\nv1.35-worker +Ready .* v1\.35\./)
  t.match(await out('kubectl get storageclass standard'), 'WaitForFirstConsumer')
  t.match(await out('kubectl -n kube-system get pods'), /\nkube-apiserver-v1.35-control-plane +1\/1 +Running/)
  t.equal(await out('kubectl get ingressclass -o name'), '')
  t.match(await out(`kind get kubeconfig -n ${name} --internal`), /\n {4}server: https:\/\/host\.troupe\.internal:\d+\n/)
  await sh(`kind export kubeconfig -n ${name} --kubeconfig new/config; kubectl --kubeconfig new/config get nodes`)
  t.match(read('new/config'), /^apiVersion: v1\nclusters:\n- cluster:\n/)
  const logs = (await out(`kind export logs -n ${name}`)).trim()
  t.match(readFileSync(join(logs, 'resources/nodes.json'), 'utf8'), `${name}-worker`)
})

await t.test('pods get the image that was loaded last', async (t) => {
  const archive = async (file: string, version: string, tag: string) =>
    writeFileSync(join(dir, file), await ociArchiveOf(await buildImage([baseLayer()], { config: { Cmd: ['echo', version] } }), [tag]))
  const outputOf = (pod: string, image: string) =>
    out(`kubectl run ${pod} --image ${image} --image-pull-policy Never --restart Never >&2
      kubectl wait pod/${pod} --for jsonpath={.status.phase}=Succeeded --timeout 1m >&2; kubectl logs ${pod}`)
  const load = `KIND_EXPERIMENTAL_PROVIDER=podman kind load -n ${name}`
  await archive('old.tar', 'old', 'docker.io/library/app:1')
  await sh(`cat old.tar | ${load} image-archive /dev/stdin`)
  t.equal(await outputOf('old', 'app:1'), 'old\n')
  await archive('new.tar', 'new', 'localhost/app:1')
  t.match(await errorOf(`cat new.tar | ${load} image-archive /dev/stdin`), 'pods that name "app:1" would get an earlier image')
  await archive('between.tar', 'between', 'localhost/app:1')
  await sh(`${load} image-archive between.tar`)
  t.equal(await outputOf('between', 'app:1'), 'between\n')
  await archive('other.tar', 'other', 'localhost/team/other:latest')
  await sh('podman load -i new.tar; podman load -i other.tar')
  t.teardown(() => sh('podman unshare rm -rf .local/share/containers'))
  t.match(await errorOf(`${load} docker-image app:1 absent`), 'ERROR: image: "absent" not present locally')
  t.match(await errorOf(`${load} docker-image app:1 --nodes ${name}-worker,x`), 'ERROR: unknown node: "x"')
  t.match(await errorOf(`${load} image-archive busy.yaml`), /^ERROR: /)
  t.match(await errorOf('kind load image-archive old.tar'), 'no nodes found for cluster "kind"')
  t.match(await errorOf(`${load} docker-image app:1 team/other --nodes ${name}-worker`, 0), 'nodes share one image store')
  t.strictSame([await outputOf('new', 'app:1'), await outputOf('other', 'team/other')], ['new\n', 'other\n'])
  t.match(await errorOf(`${load} docker-image app:1`, 0), /^Image: "app:1" .* already present on all nodes\.\n$/)
})

await t.test('other clusters are neither listed nor deleted', async (t) => {
  const start = 'troupe up -d --runtime sim --nodes 0 --replicas 1'
  // The record of a retained failure must not claim a later cluster of that name.
  await sh(`mkdir .local/share/troupe/mine.log; echo '{"kindName":"mine","nodes":[]}' > .local/share/troupe/mine.log/kind.json`)
  await sh(`${start} --name mine --context-name kind-mine --kubeconfig kubeconfig`)
  t.match(await errorOf('kind create cluster -n mine'), 'that the kind command did not create')
  t.match(await errorOf('kind delete cluster -n mine', 0), 'stays')
  await sh(`troupe stop --name $(troupe list | grep -o '^v1-35\\S*')`)
  t.match(await sh('kind get clusters'), { stdout: /^v1.35\n$/, stderr: /is not running\. Start it with "troupe start --name v1-35-/ })
  t.match(await errorOf('kind delete clusters --all', 0), 'Deleted clusters: ["v1.35"]')
  t.match(JSON.parse(await out('troupe list --json')), { length: 1, 0: { name: 'mine', state: 'running' } })
  t.equal(await out('kubectl config get-contexts -o name'), 'kind-mine\nother\n')
  t.notMatch(read('new/config'), name)
  t.match(await errorOf('troupe node exec node-1 --name mine ls -l --name other', 4), 'runs no such node')
  await sh('troupe delete --name mine')
  t.equal(await out('ls .local/share/troupe'), '')
})
