/** Runs the controllers' tests on each served Kubernetes version but the default, which their own suites cover. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { defaultKubernetesVersion, kubernetesVersions } from '../../../src/base/kubernetes-version.js'
import { runFile } from '../../runner/run-file.js'

const root = join(import.meta.dirname, '../..')
/** The other files test nothing that depends on the version. */
const usesFixture = /support\/(controller-harness|workload-harness|simulated-cluster)\.js/
const files = readdirSync(join(root, 'kubernetes/controllers'))
  .filter((name) => name.endsWith('.test.js') && usesFixture.test(readFileSync(join(root, 'kubernetes/controllers', name), 'utf8')))
  .map((name) => `kubernetes/controllers/${name.replace('.test.js', '')}`)

t.setTimeout(1_200_000)
t.ok(files.includes('kubernetes/controllers/job'), 'the files were found')
for (const version of kubernetesVersions.filter((one) => one !== defaultKubernetesVersion))
  t.test(version, { timeout: 1_200_000 }, async (t) => {
    process.env['TROUPE_TEST_VERSION'] = version
    for (const file of files) {
      const { failures } = await runFile(root, file)
      t.ok(failures.length === 0, file, { state: failures.join('\n') })
    }
  })
