import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

t.setTimeout(200_000)

t.test('a process node joins a local cluster and runs a pod', { skip: noKubectl() }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/guides/machines.md')
  const heading = 'Try it on one machine'
  const pod = `kubectl get nodes
kubectl run p --image=busybox --restart=Never --overrides='{"spec":{"nodeName":"extra"}}' -- echo hello from a pod
kubectl wait pod/p --for=jsonpath={.status.phase}=Succeeded --timeout=60s
kubectl logs p
troupe ps --name extra
troupe kill kubelet-extra --name extra
troupe token create --name extra 2>&1 || troupe token list`
  const { stdout } = await sh(`trap 'troupe down || true' EXIT\n${block(heading, 'sh')}${pod}\n${block(heading, 'sh', 1)}`)
  for (const line of [
    block(heading, 'text'),
    /^proxy-extra .* running/m,
    /^extra +Ready/m,
    /^hello from a pod$/m,
    /"extra" is a joined node/,
    /^ID +EXPIRES.*\n\w{6} /m,
  ])
    t.match(stdout, line)
})

t.test('the library example is quiet and exits', async (t) => {
  const { js, block } = docExamples(t, 'docs/guides/machines.md')
  t.same(await js(block('From a program', 'js')), { code: 0, stdout: 'worker 10.244.255.0/24\n', stderr: '' })
})
