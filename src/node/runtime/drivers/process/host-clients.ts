/** Keeps the host's kubectl and helm away from the user's own cluster when a pod runs them. */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { clientNameOf, strays } from '../../../../machine/client-trial.js'
import { launcherAdvice } from '../../../../machine/command-guard.js'
import { homeDirectory } from '../../../../machine/host-tools.js'
import { findImage } from '../../images.js'
import { findProgram, hostPath } from './level.js'

/**
 * Throws if the container would run a host kubectl or helm that ignores KUBECONFIG, such as a wrapper script. It checks argv[0], the
 * image's programs, and each kubectl or helm that begins a shell command in the other arguments.
 */
export async function refuseLaunchers(image: string, argv: readonly string[], home: string, cwd: string): Promise<void> {
  const starts = argv.flatMap((text, i) => (i === 0 ? text : (text.match(/(?<=(^|[;&|(`\n])\s*)(kubectl|helm)(?=\s)/g) ?? [])))
  for (const program of new Set([...starts, ...(findImage(image)?.programs ?? [])])) {
    const name = clientNameOf(program)
    if (!name || (program !== name && program !== findProgram(name))) continue
    // strays() runs the host's client once, to test whether it follows KUBECONFIG. That test runs outside the container, so it must get
    // none of the pod's variables, and no program that the pod chose.
    if (await strays({ name, program: name, env: { PATH: hostPath(), HOME: home }, cwd }))
      throw new Error(
        `the host's ${name} did not follow KUBECONFIG in a trial, so it could change your own cluster. ${launcherAdvice(name)}`,
      )
  }
}

/**
 * Creates an empty folder to mount over ~/.kube, because kubectl would prefer the configuration there to the pod's service account. Returns
 * undefined if the user has no ~/.kube.
 */
export function emptyKubeFolder(directory: string): string | undefined {
  if (!existsSync(join(homeDirectory() ?? '/', '.kube'))) return undefined
  const folder = join(directory, 'kube')
  mkdirSync(folder, { recursive: true })
  return folder
}
