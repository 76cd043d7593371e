/** Reads the files of a kubebuilder project. Kustomizations are not built: those of the CRDs point at a webhook Service that is absent. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { readManifests } from '../../../cluster/threads/handle/drivers/manifests.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { readDocument } from '../../../kubernetes/client/drivers/user-file.js'
import { invalidOption, type Settings } from '../options.js'
import type { Files } from '../ports.js'
import { type Choice, chooseFrom, type Project } from '../project/choose.js'
import type { SampleFile } from '../project/samples.js'

const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory()
const crdFolderOf = (root: string): string | undefined =>
  ['config/crd/bases', 'config/crd', 'config/crds'].map((folder) => join(root, folder)).find(isFolder)
/** controller-gen writes a CRD without a name to _.yaml. */
const isManifest = (path: string): boolean => !/^(kustomiz|\.|_\.yaml$)/.test(basename(path))

/** Looks in `project`, or else in the current folder if there is neither a workload nor a sample. */
export async function withProject(settings: Settings, files: Files): Promise<Choice> {
  const { project, workload, sample } = settings
  if (project === undefined && (workload ?? sample) !== undefined) return { settings, notes: [] }
  const crdFolder = crdFolderOf(project ?? '.')
  if (!crdFolder)
    throw invalidOption(
      project === undefined
        ? 'a workload or sample is required (--sample, --workload or --workload-command), except in a kubebuilder project with config/crd'
        : `"${project}" is not a kubebuilder project: it has no folder config/crd`,
    )
  const choice = await chooseFrom(await readProject(project ?? '.', crdFolder), settings, files)
  settings.onProject?.(choice.notes)
  return choice
}

async function readProject(root: string, crdFolder: string): Promise<Project> {
  const skipped: string[] = []
  const skip = (error: unknown): never[] => {
    skipped.push(messageOf(error))
    return []
  }
  const sampleFolder = join(root, 'config/samples')
  const listed: unknown[] = await resourcesOf(join(root, 'PROJECT')).catch(skip)
  const resources = listed.filter(isRecord)
  const definitions = await readManifests(filesIn(crdFolder, false).filter(isManifest))
  const managerFiles = filesIn(join(root, 'config/manager'), false).filter((path) => /^(manager|deployment)\./.test(basename(path)))
  return {
    crdFolder,
    crds: [...new Map(definitions.filter(isCrd).map((crd) => [crd.metadata.name, crd])).values()],
    sampleFolder,
    samples: await readSamples(sampleFolder, skip),
    controlled: resources.filter(({ controller, controllers }) => controller || controllers).map(({ kind }) => String(kind)),
    hasWebhooks: isFolder(join(root, 'config/webhook')) || resources.some(({ webhooks }) => webhooks),
    manager: await readManifests(managerFiles).catch(skip),
    inherited: Object.keys(process.env),
    skipped,
  }
}

const isCrd = ({ kind }: Unstructured): boolean => kind === 'CustomResourceDefinition'

async function readSamples(folder: string, skip: (error: unknown) => never[]): Promise<SampleFile[]> {
  const paths = filesIn(folder, true)
  const listed = new Set<string>()
  for (const path of paths.filter((one) => basename(one).startsWith('kustomization.')))
    for (const resource of await resourcesOf(path).catch(skip)) listed.add(join(dirname(path), String(resource)))
  const samples: SampleFile[] = []
  for (const path of paths.filter(isManifest))
    samples.push({ path, objects: await readManifests(path).catch(skip), isListed: listed.has(path) })
  return samples
}

/** Both PROJECT and a kustomization have this list. */
async function resourcesOf(path: string): Promise<unknown[]> {
  const { resources } = Object(existsSync(path) && !isFolder(path) && (await readDocument(path, {})))
  return Array.isArray(resources) ? resources : []
}

function filesIn(folder: string, recursive: boolean): string[] {
  const entries = isFolder(folder) ? readdirSync(folder, { recursive, withFileTypes: true }) : []
  return entries
    .filter((entry) => !entry.isDirectory() && /\.(ya?ml|json)$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort()
}
