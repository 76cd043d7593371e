/** Writes the makefile that puts Troupe's stand-in in the place of a project's setup-envtest. GNU make reads it through MAKEFILES. */
import { join } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { launcher, launchers, type Settings } from './launchers.js'

/**
 * Not "setup-envtest": if a project's install recipe does run, its `mv` of the real program then fails, instead of replacing the stand-in
 * unnoticed.
 */
const standInName = 'troupe-setup-envtest'

/**
 * Projects have a rule that installs $(ENVTEST), and since kubebuilder 4.2 it deletes the file first. A rule cannot be removed, so its
 * commands are given to `true` instead of a shell. Prerequisites inherit that setting, hence the test of $@.
 */
const rules = (makefile: string, standIn: string): string => `${launchers.header}override ENVTEST := ${standIn}
override SETUP_ENVTEST := ${standIn}
${standIn}: override SHELL = $(if $(filter ${standIn},$@),true,/bin/sh)
.SILENT: ${standIn}
# Some projects find their directory with $(firstword $(MAKEFILE_LIST)).
MAKEFILE_LIST := $(filter-out ${makefile},$(MAKEFILE_LIST))
`

/** Returns the paths of the makefile and the stand-in. Throws 'FileUnusable' or 'InvalidOption'. */
export async function writeMakefile(settings: Settings): Promise<{ path: string; setupEnvtest: string }> {
  const standIn = launcher('setup-envtest', settings)
  const directory = launchers.directoryFor(standIn, settings.dir)
  const [character] = /[^\w/.+@\u{80}-\u{10ffff}-]/u.exec(directory) ?? []
  if (character)
    throw new CodedError(
      'InvalidOption',
      `make cannot use "${directory}", which contains ${JSON.stringify(character)}. Choose another --dir`,
    )
  const path = join(directory, 'troupe.mk')
  const setupEnvtest = join(directory, standInName)
  await launchers.write(directory, { [standInName]: standIn, 'troupe.mk': rules(path, setupEnvtest) })
  return { path, setupEnvtest }
}
