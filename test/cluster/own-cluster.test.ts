/**
 * The `kubectl` on a user's PATH may be a wrapper script (a launcher) that selects the user's own cluster. Commands that Troupe runs must
 * not reach that cluster. Here a second Troupe cluster, `own`, takes the place of the user's.
 */
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { hunt } from '../../src/entry/hunt.js'
import { startCluster, until } from '../support/cluster.js'
import { useEnvironment } from '../support/environment.js'
import { kubectlPath, noKubectl } from '../support/kubectl.js'
import { noShellScripts } from '../support/platform.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(600_000)

t.test("kubectl wrappers never reach the user's cluster", { skip: noShellScripts || noKubectl(), timeout: 590_000 }, async (t) => {
  const dir = t.testdir({ bin: {} })
  const options = { runtime: 'sim', nodes: 0, replicas: 1 }
  const own = await startCluster(t, options)
  useEnvironment(t, {
    ...process.env,
    PATH: `${join(dir, 'bin')}${delimiter}${process.env.PATH}`,
    KUBECACHEDIR: join(dir, 'cache'),
    TROUPE_STATE_DIR: join(dir, 'state'),
  })
  const launchers = {
    plain: 'exec "$kubectl" "$@"',
    setsVariable: 'KUBECONFIG=$config exec "$kubectl" "$@"',
    addsFlag: 'exec "$kubectl" --kubeconfig="$config" "$@"',
    redirectsWrites: 'case " $* " in *" create "*) export KUBECONFIG=$config ;; esac; exec "$kubectl" "$@"',
    dropsFlags: `for word; do shift; case $word in --kubeconfig*) ;; *) set -- "$@" "$word" ;; esac; done
      KUBECONFIG=$config exec "$kubectl" "$@"`,
  }
  const realKubectl = kubectlPath()
  function install(launcher) {
    const script = `#!/bin/sh\nkubectl='${realKubectl}' config='${own.kubeconfigPath}'\n${launchers[launcher]}\n`
    writeFileSync(join(dir, 'bin/kubectl'), script, { mode: 0o755 })
  }
  const create = (name) => ['kubectl', 'create', 'configmap', name]
  const namesIn = async ({ client }) =>
    (await client.list('configmaps')).map(({ metadata }) => metadata.name).filter((name) => name !== 'kube-root-ca.crt')
  const up = (command, env = {}) => troupe(['up', '--runtime', 'sim', '--nodes', '0', '--replicas', '1', '--', ...command], env)
  const refusal = /Cannot run "kubectl": a trial read did not reach Troupe/
  const warning = /The kubectl on the PATH did not follow KUBECONFIG/
  const test = (title, body) =>
    t.test(title, async (t) => {
      await body(t)
      t.strictSame(await namesIn(own), [], "the user's cluster is unchanged")
    })

  await test('troupe up -- COMMAND sends kubectl to its cluster, or else refuses or warns', async (t) => {
    for (const launcher of ['plain', 'setsVariable', 'addsFlag']) {
      install(launcher)
      const { code, stdout, stderr } = await up(create('a'))
      t.strictSame([code, stdout], [0, 'configmap/a created\n'], launcher)
      t.notMatch(stderr, /Warning/)
    }
    install('redirectsWrites')
    t.equal((await up(['kubectl', '-n', 'default', ...create('a').slice(1)])).code, 0, 'a flag comes before the subcommand')
    install('setsVariable')
    const binding = await up(['kubectl', 'create', 'rolebinding', 'a', '--role=a', '--group=b', '-o=jsonpath={.subjects[*].kind}'])
    t.strictSame([binding.code, binding.stdout], [0, 'Group'], 'the added flags name no subject')
    install('dropsFlags')
    const refused = await up(create('a'))
    t.match(refused.stderr, refusal)
    t.strictSame([refused.code, refused.stdout], [1, ''])
    const script = await up(['sh', '-c', 'kubectl get configmaps && exit 3'])
    t.match(script, { code: 3, stderr: warning })
    t.match(script.stderr, "the command sent no request with this cluster's kubeconfig")
  })

  await test('troupe up gives no warning for a script that uses its cluster, and unsets variables that name another', async (t) => {
    install('plain')
    const env = { KUBERNETES_MASTER: own.server, HELM_KUBEAPISERVER: own.server, HELM_KUBETOKEN: 'own' }
    const { code, stdout, stderr } = await up(
      ['sh', '-c', `${create('a').join(' ')}; echo "$KUBERNETES_MASTER$HELM_KUBEAPISERVER$HELM_KUBETOKEN"`],
      env,
    )
    t.strictSame([code, stdout], [0, 'configmap/a created\n\n'])
    t.notMatch(stderr, /Warning/)
    const status = await up([process.execPath, join(import.meta.dirname, '../../src/cli/main.js'), 'ps'])
    t.equal(status.code, 0)
    t.notMatch(status.stderr, /Warning/, 'a troupe command counts as a use')
  })

  await test("a chaos plan's kubectl commands reach its cluster, or the plan is refused", async (t) => {
    const cluster = await startCluster(t, options)
    const plan = (more) => ({ name: 'a', duration: '100ms', steps: [], ...more })
    const step = (command) => plan({ steps: [{ at: 0, fault: { type: 'command', command } }] })
    install('setsVariable')
    await cluster.chaos.run(step(create('step'))).result
    t.strictSame(await namesIn(cluster), ['step'])
    t.match((await cluster.chaos.run(step(['sh', '-c', 'true'])).result).warnings.join('\n'), warning)
    install('dropsFlags')
    const plans = [
      step(create('a')),
      plan({ probes: [{ name: 'a', check: { type: 'command', command: create('a') } }] }),
      plan({ clients: [{ name: 'a', model: 'register', command: create('a') }] }),
    ]
    for (const one of plans) await t.rejects(cluster.chaos.run(one).result, { code: 'InvalidPlan', message: refusal })
  })

  await test('hunt refuses commands whose kubectl does not reach Troupe', async (t) => {
    install('dropsFlags')
    const base = {
      command: [process.execPath, '-e', ''],
      workload: [{ apply: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } } }],
    }
    for (const more of [{ command: create('a') }, { check: create('a') }, { check: ['true'], reset: create('a') }])
      await t.rejects(hunt({ ...base, ...more }), { code: 'InvalidOption', message: refusal })
  })

  await test('a process pod fails to start if its kubectl ignores KUBECONFIG', async (t) => {
    install('setsVariable')
    const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1 })
    const containers = [{ name: 'a', image: 'bitnami/kubectl', args: create('a').slice(1) }]
    await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { restartPolicy: 'Never', containers } })
    const ended = await until(
      'the pod ends',
      async () => (await cluster.client.get('pod/a')).status.containerStatuses?.[0]?.state.terminated,
    )
    t.match(ended, { reason: 'StartError', message: /kubectl did not follow KUBECONFIG/ })
  })
})
