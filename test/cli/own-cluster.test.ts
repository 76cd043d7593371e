/**
 * The `kubectl` on a user's PATH may be a wrapper script (a launcher) that selects the user's own cluster. Commands that Troupe runs must
 * not reach that cluster. Here a second Troupe cluster, `own`, takes the place of the user's.
 */
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { hunt } from '../../src/library/hunt.js'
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
    XDG_CACHE_HOME: join(dir, 'cache'),
  })
  const launchers = {
    plain: 'exec "$kubectl" "$@"',
    setsVariable: 'KUBECONFIG=$config exec "$kubectl" "$@"',
    addsFlag: 'exec "$kubectl" --kubeconfig="$config" "$@"',
    searchesPath: 'PATH=$(echo "$PATH" | sed "s|$(dirname "$0"):|$(dirname "$kubectl"):|") KUBECONFIG=$config exec kubectl "$@"',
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
  const script = (name) => ['sh', '-c', create(name).join(' ')]
  const test = (title, body) =>
    t.test(title, async (t) => {
      await body(t)
      t.strictSame(await namesIn(own), [], "the user's cluster is unchanged")
    })

  await test('troupe up -- COMMAND sends kubectl to its cluster, or else refuses', async (t) => {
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
  })

  await test("a script of troupe up finds a kubectl that reaches Troupe's cluster, or one that refuses", async (t) => {
    install('searchesPath')
    const lines = [
      `echo "it's \\$a  b" | kubectl create configmap a --from-file=k=/dev/stdin --from-literal="l=it's \\$c  *"`,
      `kubectl get configmap a -o 'jsonpath={.data.k}{.data.l}'`,
      'kubectl get configmap missing || echo " $?"',
      'kubectl some-plugin || echo plugin',
      `env -u KUBECONFIG ${create('b').join(' ')} || echo unset`,
    ]
    const directed = await up(['sh', '-ec', lines.join('\n')])
    t.strictSame([directed.code, directed.stdout], [0, "configmap/a created\nit's $a  b\nit's $c  * 1\nplugin\nunset\n"])
    t.match(directed.stderr, /flags cannot direct a plugin.*KUBECONFIG does not name one file/s)
    install('dropsFlags')
    const refused = await up(script('a'))
    t.match(refused, { code: 1, stderr: refusal })
    t.match(refused.stderr, "the command sent no request with this cluster's kubeconfig")
    const withoutCache = await up(script('a'), { XDG_CACHE_HOME: join(dir, 'bin/kubectl') })
    t.match(withoutCache, { code: 1, stderr: /Troupe cannot replace it on the PATH/ })
  })

  await test('troupe up gives no warning for a script that uses its cluster, and unsets variables that name another', async (t) => {
    install('plain')
    const env = {
      ...{ KUBERNETES_MASTER: own.server, HELM_KUBEAPISERVER: own.server, HELM_KUBETOKEN: 'own' },
      ...{ KUBE_CONFIG_PATH: 'own', KUBE_HOST: own.server, KUBE_TOKEN: 'own', K8S_AUTH_KUBECONFIG: 'own' },
    }
    const { code, stdout, stderr } = await up(['sh', '-c', `${create('a').join(' ')}; echo "$${Object.keys(env).join('$')}"`], env)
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
    await cluster.chaos.run(step(script('wrapped'))).result
    t.strictSame(await namesIn(cluster), ['step', 'wrapped'])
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
    await t.rejects(hunt({ ...base, command: script('a') }), { message: refusal })
  })

  await test("a stand-in's command has no cluster", async (t) => {
    for (const launcher of ['plain', 'setsVariable']) {
      install(launcher)
      // Each PATH is tried once.
      const env = { KUBECONFIG: own.kubeconfigPath, PATH: `${process.env.PATH}${delimiter}/${launcher}` }
      const standIns = [{ name: 'a', image: 'a', ports: [80], command: [...script('a'), '{port}'] }]
      writeFileSync(join(dir, 'stand-ins.json'), JSON.stringify(standIns))
      const { stderr } = await troupe(
        ['up', '--runtime', 'sim', '--replicas', '1', '--stand-ins', join(dir, 'stand-ins.json'), '--', 'true'],
        env,
      )
      t.match(stderr, /The stand-in "a" must keep running.*Troupe gives this command no cluster/s, launcher)
    }
  })

  await test('a process pod fails to start, or its script fails, if its kubectl ignores KUBECONFIG', async (t) => {
    install('setsVariable')
    const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1 })
    const containers = [
      { name: 'a', image: 'bitnami/kubectl', args: create('a').slice(1) },
      { name: 'b', image: 'busybox', command: ['sh', '-c', `env ${create('b').join(' ')}`] },
    ]
    await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { restartPolicy: 'Never', containers } })
    const endOf = (index) =>
      until('the container ends', async () => (await cluster.client.get('pod/a')).status.containerStatuses?.[index]?.state.terminated)
    t.match(await endOf(0), { reason: 'StartError', message: /kubectl did not follow KUBECONFIG/ })
    t.match(await endOf(1), { reason: 'Error', exitCode: 1 })
    t.match(await cluster.client.logs('pod/a', { container: 'b' }), /kubectl did not follow KUBECONFIG/)
  })
})
