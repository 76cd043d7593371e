/** Runs the controllers' tests on each served Kubernetes version but the default, which their own suites cover. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { defaultKubernetesVersion, kubernetesVersions } from '../../../src/base/kubernetes-version.js'
import { runFile } from '../../runner/run-file.js'

const folder = join(import.meta.dirname, '../controllers')
/** The other files test nothing that depends on the version. */
const usesFixture = /support\/(controller-harness|workload-harness|simulated-cluster)\.js/
const files = readdirSync(folder)
  .filter((name) => name.endsWith('.test.js') && usesFixture.test(readFileSync(join(folder, name), 'utf8')))
  .map((name) => name.replace('.test.js', ''))

t.setTimeout(1_200_000)
t.ok(files.includes('job'), 'the files were found')
for (const version of kubernetesVersions.filter((one) => one !== defaultKubernetesVersion))
  t.test(version, { timeout: 1_200_000 }, async (t) => {
    process.env['TROUPE_TEST_VERSION'] = version
    for (const file of files) {
      const { failures } = await runFile(folder, file)
      t.ok(failures.length === 0, file, { state: failures.join('\n') })
    }
  })
