/** `troupe envtest`. */
import type { Command } from 'commander'
import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { integer, type Run } from './arguments.js'

export function addEnvtest(program: Command, run: Run): void {
  program
    .command('envtest')
    .description("Print a KUBEBUILDER_ASSETS directory that runs controller-runtime's envtest on Troupe")
    .option(
      '--controllers [names]',
      'Also run the built-in controllers and the scheduler, or only these, such as garbage-collector,namespace',
      (names: string, earlier: unknown) => (typeof earlier === 'string' ? `${earlier},${names}` : names),
    )
    .option('--nodes <count>', 'Number of simulated nodes; more than 0 implies --controllers', integer, 0)
    .option(
      '--kubernetes-version <version>',
      `Kubernetes version: ${kubernetesVersions.join(', ')}. Default: ${defaultKubernetesVersion}, or with --makefile the project's`,
    )
    .option('--makefile', 'Print a file for MAKEFILES instead, with which `make test` uses Troupe in place of setup-envtest')
    .option('--dir <path>', 'Write the launchers here instead of under ~/.cache/troupe/envtest')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await import('../commands/envtest.js')).envtest(options)))
}
