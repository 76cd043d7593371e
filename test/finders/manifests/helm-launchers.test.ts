/**
 * The `helm` on the PATH may be a launcher: a wrapper script that selects a cluster itself. The check must either override that choice or
 * refuse the launcher before Helm writes to that cluster. Here a second Troupe cluster, `own`, takes the place of the user's cluster.
 */
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { createCluster } from '../../../src/library/index.js'
import { readInput } from './read-input.js'

const helm = findTool('helm')
const options = { skip: process.platform === 'win32' ? 'the launchers are shell scripts' : !helm && 'helm is not installed' }
t.setTimeout(600_000)

const chart = (n) => ({
  'Chart.yaml': `apiVersion: v2\nname: shop\nversion: ${n}.0.0`,
  templates: {
    'a.yaml': `{apiVersion: v1, kind: ConfigMap, metadata: {name: shop, namespace: {{ .Release.Namespace }} }, data: {version: "${n}"}}`,
  },
})

t.test('a wrapper around helm is overridden, refused or reported if it selects another cluster', options, async (t) => {
  const dir = t.testdir({ v1: chart(1), v2: chart(2), bin: {} })
  const own = await createCluster({ runtime: 'sim', nodes: 0, replicas: 1 })
  const path = process.env['PATH']
  t.teardown(() => {
    process.env['PATH'] = path
    return own.stop()
  })
  process.env['PATH'] = `${join(dir, 'bin')}${delimiter}${path}`
  const config = own.kubeconfigPath
  const context = /current-context"?: "?([\w.-]+)/.exec(readFileSync(config, 'utf8'))[1]
  // An upgrade that reached the user's cluster by mistake would change this release.
  execFileSync(helm, ['install', 'shop', join(dir, 'v1'), '--kubeconfig', config, '--namespace=default'], {
    env: { ...process.env, KUBECACHEDIR: join(dir, 'cache') },
  })
  async function state() {
    const lists = await Promise.all(['secrets', 'configmaps', 'namespaces'].map((kind) => own.client.list(kind, { allNamespaces: true })))
    return lists.flat().map(({ metadata }) => `${metadata.namespace}/${metadata.name}@${metadata.resourceVersion}`)
  }
  await own.settled()
  const before = await state()

  /**
   * Makes `script` the launcher, and has it install and upgrade the chart. In the script, $helm is the real Helm, and `stray` runs Helm on
   * the user's cluster, without the --kube* flags that the check passed.
   */
  function check(script, more = {}) {
    const strayFunction = `stray() {
      for word; do shift; case $word in --kube*) ;; *) set -- "$@" "$word" ;; esac; done
      KUBECONFIG='${config}' exec "$helm" "$@"
    }`
    writeFileSync(join(dir, 'bin/helm'), `#!/bin/sh\nhelm='${helm}'\n${strayFunction}\n${script}\n`)
    chmodSync(join(dir, 'bin/helm'), 0o755)
    return readInput([], { chart: join(dir, 'v1'), upgradeTo: join(dir, 'v2'), release: 'shop', steps: ['install'], ...more })
  }

  await t.test("a timeout of Helm's request is tried again, and is never a finding", async (t) => {
    const timingOut = (condition) => `for word; do case $word in --kube-apiserver=*) server=\${word#*=} ;; esac; done
      if [ "$1" = install ] && [ "$word" = '${join(dir, 'v1')}' ] && ${condition}; then
        "$helm" "$@"; echo "Error: Get \\"$server/openapi/v2\\": net/http: TLS handshake timeout" >&2; exit 1
      fi
      exec "$helm" "$@"`
    t.same((await check(timingOut(`mkdir '${join(dir, 'once')}'`))).recording.install.failures, [])
    await t.rejects(check(timingOut('true')), { code: 'FileUnusable', message: /too busy/ })
  })

  const overridden = {
    variables: `KUBECONFIG='${config}' HELM_KUBECONTEXT=${context} HELM_KUBEAPISERVER=${own.server} HELM_KUBETOKEN=own \\
      HELM_KUBECAFILE=/absent HELM_KUBEASUSER=nobody HELM_NAMESPACE=own exec "$helm" "$@"`,
    'flags put first': `exec "$helm" --kubeconfig='${config}' --kube-context ${context} --kube-apiserver ${own.server} -n own "$@"`,
    'releases in ConfigMaps': `HELM_DRIVER=configmap KUBECONFIG='${config}' exec "$helm" "$@"`,
  }
  for (const [title, script] of Object.entries(overridden))
    await t.test(`the check works despite ${title}`, async (t) => {
      const { install, upgrade, later } = (await check(script, { namespace: 'shop', steps: ['uninstall'] })).recording
      const written = ({ requests }) =>
        requests.filter(({ object }) => object.kind === 'ConfigMap').map(({ object }) => [object.metadata.namespace, object.data.version])
      t.strictSame([written(install), written(upgrade)], [[['shop', '1']], [['shop', '2']]])
      t.strictSame(written(later.uninstall), [['shop', '2']])
      t.strictSame([...install.failures, ...upgrade.failures], [])
      t.strictSame(await state(), before)
    })

  const noRequest = (verb) => new RegExp(`a trial of "helm ${verb}" that cannot write sent no request .* not given the chart`)
  const refused = {
    'puts a flag last': [`exec "$helm" "$@" --kubeconfig='${config}'`, noRequest('install')],
    'drops the flags': ['stray "$@"', noRequest('install'), { namespace: 'new' }],
    'redirects only an installation': ['[ "$1" = install ] && stray "$@"; exec "$helm" "$@"', noRequest('install'), { release: 'new' }],
    'redirects only an upgrade': ['[ "$1" = upgrade ] && stray "$@"; exec "$helm" "$@"', noRequest('upgrade')],
    'turns an upgrade into an installation elsewhere': [
      '[ "$1" = upgrade ] && shift && stray upgrade --install --create-namespace "$@"; exec "$helm" "$@"',
      noRequest('upgrade'),
      { namespace: 'new' },
    ],
    'redirects by the name of the release': [
      'case " $* " in *" new "*) stray "$@" ;; esac; exec "$helm" "$@"',
      noRequest('install'),
      { release: 'new' },
    ],
    'redirects in this directory': [
      `[ "$(pwd -P)" = '${process.cwd()}' ] && stray "$@"; exec "$helm" "$@"`,
      noRequest('install'),
      { release: 'new' },
    ],
    ...Object.fromEntries(
      ['rollback', 'uninstall'].map((verb) => [
        `redirects only the command ${verb}`,
        [
          `[ "$1" = ${verb} ] && stray "$@"; exec "$helm" "$@"`,
          new RegExp(`a trial of "helm ${verb}" that cannot write`),
          { steps: [verb] },
        ],
      ]),
    ),
    'redirects only a read': ['[ "$1" = get ] && stray "$@"; exec "$helm" "$@"', /"helm get \w+" sent no request/],
    'keeps releases elsewhere': ['HELM_DRIVER=memory exec "$helm" "$@"', /a trial of "helm install" .*HELM_DRIVER/s],
    'succeeds without running Helm': ['echo Use the control plane.', /sent no request.*Helm printed: Use the control plane\.$/s],
  }
  for (const [title, [script, message, more]] of Object.entries(refused))
    await t.test(`a launcher that ${title} is refused`, async (t) => {
      await t.rejects(check(script, more), { code: 'FileUnusable', message })
      t.strictSame(await state(), before)
    })

  await t.test('an invalid release name is not blamed on a launcher', async (t) => {
    await t.rejects(check('exec "$helm" "$@"', { release: 'Shop_1' }), { code: 'InvalidManifest', message: /invalid release name/ })
  })

  await t.test('a launcher that redirects only the real installation is reported, with a command to inspect it', async (t) => {
    const script = 'case "$*" in install*/v1) stray "$@" ;; esac; exec "$helm" "$@"'
    await t.rejects(check(script, { namespace: 'new' }), { code: 'FileUnusable', message: /helm history shop --namespace new/ })
    t.ok((await state()).some((one) => one.startsWith('new/sh.helm.release.v1.shop.v1@')))
  })
})
