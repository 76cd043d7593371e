/** Generates what happens to a pod after it is created. A step that does not apply to the pod's state has no effect. */
import type { Random } from '../../../src/base/random.js'
import { busyboxImage } from '../../support/containerd.js'
import type { PodRun } from './pod-run.js'
import { pulledImage } from './testbed.js'
import { lasting, missingImage, type Trait } from './traits.js'

export interface Step {
  readonly text: string
  readonly run: (run: PodRun) => unknown
  readonly needsProgram?: boolean
}

type Target = Omit<Trait['invites'], 'step'>

const lastWords: Readonly<Record<string, string>> = {
  '': '',
  ' after a line of log': 'echo disk is full;',
  ' after 200 lines of log': 'seq 200;',
  ' and a termination message': 'printf "no space" >/dev/termination-log;',
  ' and a termination message of 9 kB': 'seq 2000 >/dev/termination-log;',
}

export const stepKinds: Readonly<Record<string, (random: Random, target: Target) => Step>> = {
  exit(random, { name = random.pick(['web', ...lasting]) }) {
    const code = random.pick([0, 0, 1, 42])
    const [text, script] = random.pick(Object.entries(lastWords))
    return { text: `${name} exits with ${code}${text}`, needsProgram: true, run: (run) => run.command(name, `${script} exit ${code}`) }
  },
  probe: (_, { name, probe }) => ({
    text: `the ${probe} probe of ${name} changes its result`,
    needsProgram: true,
    run: (run) => run.toggleProbe(name, probe),
  }),
  create: () => ({ text: 'create the ConfigMap and Secret "late"', run: (run) => run.createObjects('late') }),
  gate(random) {
    const status = random.pick(['True', 'True', 'False'])
    return {
      text: `set the readiness gate to ${status}`,
      run: (run) => run.patch({ status: { conditions: [{ type: 'example.com/gate', status }] } }, 'status'),
    }
  },
  image(random, { name = random.pick(lasting) }) {
    const image = random.pick([busyboxImage, pulledImage, pulledImage, missingImage])
    return { text: `set the image of ${name} to ${image}`, run: (run) => run.setImage(name, image) }
  },
  debug(random) {
    const script = random.pick(['exit 0', 'exit 5', "trap 'exit 0' TERM; tail -f /dev/null & wait"])
    const ephemeralContainers = [{ name: 'debug', image: busyboxImage, command: ['sh', '-c', script] }]
    return {
      text: `add an ephemeral container: ${script}`,
      run: (run) => run.patch({ spec: { ephemeralContainers } }, 'ephemeralcontainers'),
    }
  },
  deadline: () => ({ text: 'set a deadline that has passed', run: (run) => run.patch({ spec: { activeDeadlineSeconds: 1 } }) }),
  sandbox: () => ({ text: 'kill the sandbox', needsProgram: true, run: (run) => run.killSandbox() }),
  label: () => ({ text: 'add a label', run: (run) => run.patch({ metadata: { labels: { changed: 'yes' } } }) }),
}

/** The steps that need no trait, each once for its share. */
export const freeSteps = ['exit', 'exit', 'exit', 'exit', 'image', 'debug', 'deadline', 'sandbox', 'label']

export function deletion(random: Random): Step {
  const seconds = random.pick([undefined, undefined, 3, 0])
  return { text: `delete${seconds === undefined ? '' : ` with a grace period of ${seconds}`}`, run: (run) => run.delete(seconds) }
}
