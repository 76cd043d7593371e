/** The command tree. It supplies both `--help` and the site's command reference. */

import { Command } from 'commander'
import { troupeVersion } from '../../base/version.js'
import { addAliases } from './aliases.js'
import type { Run } from './arguments.js'
import { addChaos } from './chaos.js'
import { addCheck } from './check.js'
import { addCompletion, addVersion } from './completion.js'
import { addControl } from './control.js'
import { addDashboard } from './dashboard.js'
import { addDoctor } from './doctor.js'
import { addEnvtest } from './envtest.js'
import { addFederation } from './federation.js'
import { addHelp } from './first-page.js'
import { addFlagGroups } from './flag-groups.js'
import { addGroupsAndExamples } from './help.js'
import { addHunt } from './hunt.js'
import { addImage } from './image.js'
import { addInspect } from './inspect.js'
import { addJoin } from './join.js'
import { addKind } from './kind.js'
import { addLifeCycle } from './life-cycle.js'
import { addMerge } from './merge.js'
import { addSearch } from './search.js'
import { addSim } from './sim.js'
import { addStore } from './store.js'
import { addStudy } from './study.js'
import { addTrace } from './trace.js'
import { refuseUnusedFlags } from './unused-flags.js'
import { addStart, addUp } from './up.js'
import { addWhy } from './why.js'

export function buildProgram(run: Run): Command {
  const program = new Command('troupe')
    .description('Run a Kubernetes cluster in one process. Every component is a supervised actor that you can kill.')
    .version(troupeVersion, '-V, --version', 'Print the version')
    .helpOption('-h, --help', 'Show help')
    .helpCommand('help [command]', 'Show help for a command')
    .showHelpAfterError('(Run with --help for usage.)')
    .exitOverride()
    .enablePositionalOptions()
    .hook('preAction', (_, command) => refuseUnusedFlags(command))
  addStart(program, run)
  addUp(program, run)
  addLifeCycle(program, run)
  addInspect(program, run)
  addWhy(program, run)
  addDashboard(program, run)
  addSearch(program, run)
  addControl(program, run)
  addJoin(program, run)
  addImage(program, run)
  addDoctor(program, run)
  addFederation(program, run)
  addEnvtest(program, run)
  addKind(program, run)
  addCheck(program, run)
  addChaos(program, run)
  addHunt(program, run)
  addMerge(program, run)
  addSim(program, run)
  addTrace(program, run)
  addStudy(program, run)
  addStore(program, run)
  addVersion(program, run)
  addCompletion(program, run)
  addHelp(program)
  addAliases(program)
  addFlagGroups(program)
  addGroupsAndExamples(program)
  return program
}
