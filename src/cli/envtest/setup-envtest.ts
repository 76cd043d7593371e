/** A stand-in for controller-runtime's setup-envtest. `use` writes launchers where the real program downloads binaries. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { CodedError, messageOf } from '../../base/errors.js'
import { defaultKubernetesVersion, type KubernetesVersion, kubernetesVersions, minorOf } from '../../base/kubernetes-version.js'
import { posixShell } from '../../base/shell.js'
import { type Settings, writeLaunchers } from './launchers.js'

const text = { type: 'string' } as const
const toggle = { type: 'boolean' } as const

/** All flags but --print choose what to download and where to keep it, so they have no effect. */
const options = {
  print: { ...text, short: 'p' },
  'installed-only': { ...toggle, short: 'i' },
  ...Object.fromEntries(['force', 'verify', 'use-env', 'use-deprecated-gcs'].map((name) => [name, toggle])),
  ...Object.fromEntries(['bin-dir', 'os', 'arch', 'index', 'remote-bucket', 'remote-server', 'v'].map((name) => [name, text])),
}

const formats = new Map<unknown, (path: string) => string>([
  ['overview', (path) => `Path: ${path}\n`],
  ['path', (path) => `${path}\n`],
  ['env', (path) => `export KUBEBUILDER_ASSETS=${posixShell.quote(path)}\n`],
])

function refuse(message: string): never {
  throw new CodedError('InvalidOption', message)
}

/** The served versions that a selector matches, oldest first. Troupe has no patch releases, so 1.34 stands for every 1.34.x. */
export function matchingVersions(selector: string): readonly KubernetesVersion[] {
  if (['', 'latest', 'latest-on-disk'].includes(selector)) return kubernetesVersions
  const [, operator, number, patch = 'x'] = /^(~|[<>]=?)?v?1\.(\d+)(?:\.(\d+|x|\*))?!?$/.exec(selector) ?? []
  if (!number) refuse(`${JSON.stringify(selector)} is not a version such as 1.36, 1.36.x or latest`)
  const includesOwn = operator === '<' ? Number(patch) > 0 : operator === '>' ? Number(patch) >= 0 : true
  return kubernetesVersions.filter((version) => {
    const difference = minorOf(version) - Number(number)
    return difference === 0 ? includesOwn : operator?.startsWith(difference < 0 ? '<' : '>')
  })
}

function chooseVersion(selector: string): KubernetesVersion {
  if (selector === '') return defaultKubernetesVersion
  const nearest = Number(/\.(\d+)/.exec(selector)?.[1]) > minorOf() ? kubernetesVersions.at(-1) : kubernetesVersions[0]
  return (
    matchingVersions(selector).at(-1) ??
    refuse(
      `The project asks for Kubernetes ${selector}, but Troupe serves ${kubernetesVersions.join(', ')}. ` +
        `To test on one of those, use MAKEFILES=$(troupe envtest --makefile --kubernetes-version ${nearest})`,
    )
  )
}

export async function runSetupEnvtest(args: readonly string[], { dir, ...settings }: Settings): Promise<void> {
  // Strict parsing would reject --force=false.
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true, strict: false })
  const [command, selector = '', extra] = positionals
  const format = formats.get(values['print'] ?? 'overview')
  const printLaunchers = async (name: string, chosen: Settings): Promise<void> =>
    void process.stdout.write(format?.(await writeLaunchers(chosen, dir && join(dir, name))) ?? '')
  try {
    const unknown = Object.keys(values).find((name) => !Object.hasOwn(options, name))
    if (unknown) refuse(`unknown flag --${unknown}`)
    if (!format) refuse(`--print is ${JSON.stringify(values['print'])}, it must be one of ${[...formats.keys()].join(', ')}`)
    if (extra !== undefined) refuse(`unexpected argument ${JSON.stringify(extra)}`)
    if (command === 'list')
      for (const version of [...matchingVersions(selector)].reverse()) process.stdout.write(`(installed)  v${version}.0\n`)
    else if (command === 'use') {
      const kubernetesVersion = settings.kubernetesVersion ?? chooseVersion(selector)
      await printLaunchers(kubernetesVersion, { ...settings, kubernetesVersion })
      process.stderr.write(
        `Using Troupe as Kubernetes ${kubernetesVersion} (requested: ${selector || 'no version'}). Nothing is downloaded.\n`,
      )
    } else refuse('the command must be "use" or "list"')
  } catch (error) {
    // make's $(shell) ignores the exit code. With an empty KUBEBUILDER_ASSETS, suites skip their tests or find other binaries, and pass.
    if (command === 'use') await printLaunchers('refused', { ...settings, refusal: messageOf(error) })
    throw error
  }
}
