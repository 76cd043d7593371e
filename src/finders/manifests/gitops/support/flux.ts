/**
 * How a check treats the fields of Flux's objects, as of kustomize-controller 1.10, source-controller 1.10 and helm-controller 1.7 with their
 * default flags. Credentials have no effect, because a check assumes that they work. Neither has what follows a failure, such as remediation.
 */
import { Classification } from './classification.js'

const target = 'target.{group,version,kind,name,namespace,labelSelector,annotationSelector}'
const patches = (path: string): string => `${path}.patches.patch ${path}.patches.${target} ${path}.images.{name,newName,newTag,digest}`
const access = (path: string): string =>
  `${path}.{interval,timeout,provider,serviceAccountName} ${path}.{secretRef,certSecretRef,proxySecretRef}.name`

/** No operator runs in a check, so a custom resource counts as healthy whatever its expression says. */
const deployer = {
  modelled: 'spec.dependsOn.{name,namespace} spec.commonMetadata.{labels,annotations} spec.targetNamespace',
  noEffect: 'spec.{interval,timeout} spec.healthCheckExprs.{apiVersion,kind,current,failed,inProgress}',
  unsupported: `spec.{suspend,kubeConfig,serviceAccountName,dependsOn.readyExpr} spec.healthCheckExprs.apiVersion={v1,apps/v1,batch/v1}`,
}

const ociRepository = (path: string) => ({
  modelled: `${path}.{url,insecure,ignore} ${path}.ref.{tag,semver,digest}`,
  noEffect: `${access(path)} ${path}.layerSelector.{mediaType,operation}`,
  unsupported: `${path}.{suspend,verify,ref.semverFilter}`,
})

const helmChart = (path: string) => ({
  modelled: `${path}.{chart,version,reconcileStrategy,valuesFiles,ignoreMissingValuesFiles} ${path}.sourceRef.{kind,name}`,
  noEffect: `${path}.{interval,sourceRef.apiVersion}`,
  unsupported: `${path}.{suspend,verify}`,
})

type Table = ConstructorParameters<typeof Classification>[0]

function classified(...tables: Table[]): Classification {
  const all = (support: keyof Table): string => tables.map((table) => table[support] ?? '').join(' ')
  return new Classification({ modelled: all('modelled'), noEffect: all('noEffect'), unsupported: all('unsupported') })
}

export const fluxKinds: Readonly<Record<string, Classification>> = {
  'kustomize.toolkit.fluxcd.io/Kustomization': classified(deployer, {
    modelled: `spec.{path,prune,force,wait,namePrefix,nameSuffix,components,ignoreMissingComponents} ${patches('spec')}
      spec.sourceRef.{kind,name,namespace} spec.healthChecks.{kind,name,namespace} spec.decryption.provider
      spec.postBuild.{substitute,substituteStrategy} spec.postBuild.substituteFrom.{kind,name,optional}`,
    noEffect: `spec.{retryInterval,deletionPolicy,buildMetadata} spec.{sourceRef,healthChecks}.apiVersion
      spec.decryption.{secretRef.name,serviceAccountName}`,
    unsupported: 'spec.ignore',
  }),
  'helm.toolkit.fluxcd.io/HelmRelease': classified(deployer, helmChart('spec.chart.spec'), ociRepository('spec.chart.spec'), {
    modelled: `spec.{releaseName,storageNamespace,values,postRenderStrategy} ${patches('spec.postRenderers.kustomize')}
      spec.chart.{kind,spec.sourceRef.namespace} spec.chartRef.{kind,name,namespace}
      spec.valuesFrom.{kind,name,valuesKey,targetPath,optional,literal} spec.{install,upgrade,rollback,uninstall}.{disableHooks,disableWait}
      spec.{install,upgrade}.{crds,serverSideApply,disableOpenAPIValidation,disableSchemaValidation,disableTakeOwnership}
      spec.{install,upgrade,rollback}.disableWaitForJobs spec.install.createNamespace spec.upgrade.{force,chartNameChangeStrategy}`,
    noEffect: `spec.{maxHistory,persistentClient,waitStrategy.name,chartRef.apiVersion} spec.chart.metadata.{labels,annotations}
      spec.driftDetection.{mode,ignore.paths} spec.driftDetection.ignore.${target} spec.{install,upgrade,rollback,uninstall,test}.timeout
      spec.{install,upgrade}.remediation.{retries,ignoreTestFailures,remediateLastFailure} spec.{install,upgrade}.strategy.{name,retryInterval}
      spec.install.{replace,skipCRDs} spec.upgrade.{cleanupOnFail,remediation.strategy}
      spec.rollback.{cleanupOnFail,force,recreate,serverSideApply} spec.uninstall.{keepHistory,deletionPropagation}
      spec.test.{ignoreFailures,filters.name,filters.exclude}`,
    unsupported: 'spec.{test.enable,upgrade.preserveValues}',
  }),
  'source.toolkit.fluxcd.io/GitRepository': classified({
    modelled: 'spec.{url,ignore,sparseCheckout} spec.ref.{branch,tag,semver,name,commit}',
    noEffect: 'spec.{interval,timeout,provider,serviceAccountName} spec.{secretRef,proxySecretRef}.name',
    unsupported: 'spec.{suspend,verify,include,recurseSubmodules}',
  }),
  'source.toolkit.fluxcd.io/OCIRepository': classified(ociRepository('spec')),
  'source.toolkit.fluxcd.io/HelmChart': classified(helmChart('spec')),
  'source.toolkit.fluxcd.io/HelmRepository': classified({
    modelled: 'spec.{url,type,insecure}',
    noEffect: 'spec.{interval,timeout,provider,passCredentials,accessFrom} spec.{secretRef,certSecretRef}.name',
    unsupported: 'spec.suspend',
  }),
  'source.toolkit.fluxcd.io/Bucket': classified({
    modelled: 'spec.ignore',
    noEffect: `${access('spec')} spec.{bucketName,endpoint,region,insecure,sts}`,
    unsupported: 'spec.{suspend,prefix}',
  }),
  'source.extensions.fluxcd.io/ArtifactGenerator': classified({
    modelled: 'spec.sources.{alias,kind,name,namespace} spec.artifacts.{name,copy.from,copy.to} spec.artifacts.copy.strategy=Overwrite',
    noEffect: 'spec.commonMetadata spec.artifacts.{revision,originRevision}',
    unsupported: `spec.{pathPattern,managedNamespaces,serviceAccountName} spec.artifacts.{namespace,inputsFrom}
      spec.artifacts.copy.{exclude,optional,strategy}`,
  }),
  // Patches of the controllers themselves matter only by the `unsupportedFlags`.
  'fluxcd.controlplane.io/FluxInstance': classified({
    modelled: 'spec.sync.{kind,url,ref,path,name}',
    noEffect: `spec.{distribution,components,commonMetadata,migrateResources,sharding,spiffe,storage,wait} spec.sync.{interval,provider,pullSecret}
      spec.cluster.{domain,networkPolicy,size,type,sourceWatcher,objectIdentityRBAC,objectLevelWorkloadIdentity}
      spec.cluster.tenantDefault{,Decryption,KubeConfig}ServiceAccount spec.kustomize.patches.patch spec.kustomize.patches.${target}`,
    unsupported: `spec.cluster.multitenant{,ObjectIdentity,WorkloadIdentity}
      spec.kustomize.patches.target.kind={Kustomization,GitRepository,OCIRepository,Bucket}`,
  }),
}

/** The labels and annotations that Flux reads on the objects that it deploys. */
export const fluxMarks = new Classification({
  modelled: 'kustomize.toolkit.fluxcd.io/{prune,force,ssa,reconcile,substitute}',
  noEffect: `{kustomize,helm}.toolkit.fluxcd.io/{name,namespace} kustomize.toolkit.fluxcd.io/checksum helm.toolkit.fluxcd.io/driftDetection
    reconcile.fluxcd.io/{requestedAt,forceAt,resetAt,watch}`,
  unsupported: 'kustomize.toolkit.fluxcd.io/decrypt',
})

/** The controllers' flags that change a result, each with the fields of the objects that it affects. */
export const unsupportedFlags: Readonly<Record<string, readonly string[]>> = {
  '--default-service-account=': ['sourceRef', 'chart', 'chartRef'],
  '--no-cross-namespace-refs=true': ['sourceRef', 'chart', 'chartRef'],
  '--no-remote-bases=true': ['sourceRef'],
  'StrictPostBuildSubstitutions=false': ['postBuild'],
  'UseHelm3Defaults=true': ['chart', 'chartRef'],
}
