/** Run by command.test.ts, as root and as an ordinary user. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { kindProject } from './project.js'

const { dir, sh, out, errorOf } = await kindProject(t)
const on = (node: string) => `troupe node exec kind-${node}`
const unique = `troupe-test-${Date.now()}`

await sh('mkdir site; echo hello > site/index.html; kind create cluster --config <(sed /extraPort/d kind.yaml)')

await t.test('node exec passes on the streams, the arguments and the exit code', async (t) => {
  const script = `'cat; printf "[%s]" "$@"; hostname >&2; exit 7' sh '$a b' --name`
  t.strictSame(await sh(`echo in | ${on('worker')} sh -c ${script}`, 7), { code: 7, stdout: 'in\n[$a b][--name]', stderr: 'kind-worker\n' })
  t.match(await errorOf('troupe node exec --name troupe kind-worker true', 3), 'Cannot find cluster "troupe"')
  t.match(await errorOf(`${on('worker')} absent`, 127), 'not found')
  t.match(await errorOf(`${on('worker')} sh -c 'systemctl restart containerd'`, 127), 'nodes run no systemd')
  t.match(await errorOf(`${on('worker')} sh -c 'mount --make-rshared / && mount | grep proc >&2; exit 3'`, 3), / \/proc /)
  t.match(await errorOf(`${on('worker')} mount -t tmpfs a /mnt`, 127), 'no pod would see it')
  t.equal(await out(`${on('worker')} sh -c 'test -e $KUBECONFIG || echo $KUBECONFIG'`), '/etc/kubernetes/admin.conf\n')
  t.equal(await out(`${on('worker')} ip -br address show eth0 | grep -o '172[0-9.]*'`), '172.30.0.3\n')
})

await t.test('new files exist only on the node, and its pods see them', async (t) => {
  const folders = [`/mnt/${unique}`, `/usr/share/${unique}/a b`, `/etc/containerd/${unique}`]
  for (const folder of folders) {
    await sh(`${on('worker')} mkdir -p '${folder}'; echo written | ${on('worker')} cp /dev/stdin '${folder}/file'`)
    t.notOk(existsSync(folder), `the machine has no ${folder}`)
  }
  await sh(`${on('control-plane')} test ! -e /mnt/${unique} -a ! -e /site`)
  const paths = ['/mnt', folders[1], `/tmp/${unique}`]
  await sh(`podman exec kind-worker mkdir /tmp/${unique}; podman cp site/. kind-worker:/tmp/${unique}`)
  t.notOk(existsSync(`/tmp/${unique}`))
  const spec = {
    nodeName: 'kind-worker',
    volumes: [...paths.map((path, i) => ({ name: `v${i}`, hostPath: { path } })), { name: 'v3', emptyDir: { medium: 'Memory' } }],
    containers: [
      {
        name: 'c',
        image: 'troupe.local/shell',
        command: ['sleep', '600'],
        volumeMounts: [0, 1, 2, 3].map((i) => ({ name: `v${i}`, mountPath: `/${i}` })),
      },
    ],
  }
  await sh(`kubectl create -f - <<< '${JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec })}'`)
  await sh(`kubectl wait pod/p --for condition=Ready --timeout 1m; kubectl exec p -- sh -c 'echo memory > /3/note'`)
  t.equal(await out(`kubectl exec p -- cat /0/${unique}/file /1/file /2/index.html`), 'written\nwritten\nhello\n')
  t.equal(await out(`${on('worker')} find /var/lib/kubelet/pods -name note -exec cat {} +`), 'memory\n')
  t.match(await out(`${on('worker')} ls /var/log/pods`), /^default_p_/m)
})

await t.test("crictl lists the cluster's images and the node's containers", async (t) => {
  const images = await out('podman exec kind-worker crictl images')
  t.match(images, /^IMAGE +TAG +IMAGE ID +SIZE\n/)
  const [, id] = /^troupe\.local\/shell +latest +(\w{13}) +[\d.]+[kM]B$/m.exec(images) ?? []
  t.match(
    await out(`${on('worker')} sh -c 'crictl ps | tail -n +2'`),
    new RegExp(`^\\w{13} +${id} +.* ago +Running +c +0 +\\w{13} +p +default\n$`),
  )
  t.equal(
    `troupe://${await out(`${on('worker')} crictl ps -aq --name '^c$'`)}`,
    `${await out('kubectl get pod p -o jsonpath={..containerID}')}\n`,
  )
  for (const words of ['worker crictl ps -q --state exited', 'worker crictl images -q absent', 'control-plane crictl ps -q'])
    t.equal(await out(on(words)), '', words)
  const { images: found } = JSON.parse(await out(`${on('worker')} crictl images -o json troupe.local/shell`))
  t.match(found, [{ id: `sha256:${id}`, repoTags: ['troupe.local/shell:latest'] }])
  t.match(await errorOf(`${on('worker')} crictl rmi --prune`), '"rmi" is not supported')
  t.match(await errorOf(`${on('worker')} crictl ps --latest`), "Unknown option '--latest'")
  t.match(await errorOf(`${on('worker')} crictl images -o yaml`), 'must be table or json')
})

await t.test("a node has the machine's programs read-only, and none of the user's files", async (t) => {
  for (const path of ['/etc/os-release', '/usr/bin/env', '/usr/bin/../lib/os-release', '/sys/kernel', '/dev'])
    await t.resolves(sh(`${on('worker')} sh -c 'test -e ${path} && ! test -w ${path}'`), path)
  await sh('echo mine > mine')
  for (const exec of [on('worker'), 'podman exec kind-worker']) t.match(await errorOf(`${exec} rm ${dir}/mine`), 'No such file')
  await sh(`${on('worker')} sh -c 'mkdir -p ${dir} && echo node > ${dir}/mine'`)
  t.equal(readFileSync(join(dir, 'mine'), 'utf8'), 'mine\n')
  await sh(`podman exec -e A=b -w /site kind-worker sh -c 'echo $A > new'; podman cp kind-worker:/site/new copied`)
  t.equal(await out('cat site/new copied'), 'b\nb\n')
  t.equal(await out('echo in | (podman exec kind-worker cat; echo then; podman exec -i kind-worker cat)'), 'then\nin\n')
})

await t.test('other podman commands fail with an explanation, or are passed to the real podman', async (t) => {
  t.match(await errorOf('podman inspect -f {{.Id}} kind-worker'), 'is a node of Troupe, and not a container')
  t.match(await errorOf('podman exec -d kind-worker true'), "Unknown option '-d'")
  // This script replaces the real podman, and prints the arguments and input that reach it.
  await sh(`mkdir bin; printf '#!/bin/sh\\nprintf "[%%s]" "$@"; cat' > bin/podman; chmod +x bin/podman`)
  const passed = (words: string) => out(`echo in | PATH=\${PATH%%:*}:bin:$PATH podman ${words}`)
  t.equal(await passed(`exec other-worker ping kind-worker 'a *'`), '[exec][other-worker][ping][kind-worker][a *]in\n')
  t.equal(await passed('build -t kind-worker .'), '[build][-t][kind-worker][.]in\n')
  await sh(`printf '#!/bin/sh\\n[ "$*" = "port registry" ] && echo "5000/tcp -> 127.0.0.1:5001"' > bin/podman`)
  const withoutNetwork = (words: string, code: number) => errorOf(`PATH=\${PATH%%:*}:bin:$PATH podman ${words}`, code)
  t.match(await withoutNetwork('network connect kind registry', 0), /^Warning: "registry" was not connected.*127\.0\.0\.1:5001/)
  t.match(await withoutNetwork('network connect kind hidden', 1), '"hidden" publishes no port')
  t.match(await withoutNetwork('run --network=kind app', 1), 'nodes are not on the network "kind"')
  await sh(`printf '#!/bin/sh\\necho /kind-worker' > bin/podman`)
  t.match(await withoutNetwork('exec kind-worker true', 1), 'both a container and a node')
  await sh('troupe node stop kind-worker --name kind')
  t.match(await errorOf(`${on('worker')} true`, 3), 'it is stopped')
})

await t.test('deleting the cluster removes the files of its nodes', async (t) => {
  await sh(`${on('control-plane')} sh -c 'mkdir -p /opt/${unique}/a && chown -R 1000 /opt/${unique}'; kind delete cluster`)
  t.equal(await out('ls .local/share/troupe; cat site/index.html'), 'hello\n')
})
