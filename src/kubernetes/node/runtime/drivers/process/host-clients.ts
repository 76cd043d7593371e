/** Keeps the host's kubectl and helm away from the user's own cluster when a pod runs them. */
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { launcherAdvice } from '../../../../../base/machine/client-flags.js'
import { type ClientName, clientNames, strays } from '../../../../../base/machine/client-trial.js'
import { writeRefusingClient } from '../../../../../base/machine/guarded-clients.js'
import { homeDirectory } from '../../../../../base/machine/host-tools.js'
import { findImage } from '../../images.js'
import { findProgram, hostPath } from './level.js'

/** The folder, among the built-in programs, of the scripts that refuse. */
const refusingFolder = 'refusing'

const refusalOf = (name: ClientName): string =>
  `the host's ${name} did not follow KUBECONFIG in a trial, so it could change your own cluster. ${launcherAdvice(name)}`

/**
 * Returns the host's clients that ignore KUBECONFIG, such as wrapper scripts, and adds a script that refuses for each to the folder
 * `programs`.
 */
export async function replaceLaunchers(programs: string, home: string, cwd: string): Promise<ClientName[]> {
  // The trial runs outside the container, so it must get none of the pod's variables, and no program that the pod chose.
  const env = { PATH: hostPath(), HOME: home }
  const hasStrayed = await Promise.all(
    clientNames.map((name) => findProgram(name) !== undefined && strays({ name, program: name, env, cwd })),
  )
  const launchers = clientNames.filter((_, index) => hasStrayed[index])
  const folder = join(programs, refusingFolder)
  rmSync(folder, { recursive: true, force: true })
  // Not private, because a container can run as any user.
  mkdirSync(folder)
  for (const name of launchers) await writeRefusingClient(name, refusalOf(name), folder)
  return launchers
}

/** Puts the scripts that refuse just before the first folder in which the container would find a launcher. */
export function withoutLaunchers(path: string, launchers: readonly ClientName[], programs: string): string {
  const folders = path.split(delimiter)
  const first = folders.findIndex((folder) => launchers.some((name) => findProgram(name, folder) !== undefined))
  return first < 0 ? path : folders.toSpliced(first, 0, join(programs, refusingFolder)).join(delimiter)
}

/**
 * Throws if the container starts one of the `launchers`, which tells the user more than a script's failure. It checks argv[0], the image's
 * programs, and each kubectl or helm that begins a shell command in the other arguments.
 */
export function refuseLaunchers(image: string, argv: readonly string[], launchers: readonly ClientName[]): void {
  const starts = argv.flatMap((text, i) => (i === 0 ? text : (text.match(/(?<=(^|[;&|(`\n])\s*)(kubectl|helm)(?=\s)/g) ?? [])))
  const programs = [...starts, ...(findImage(image)?.programs ?? [])]
  const started = launchers.find((name) => programs.some((program) => program === name || program === findProgram(name)))
  if (started) throw new Error(refusalOf(started))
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
