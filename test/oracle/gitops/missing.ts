/** No registry has Flux's and Argo CD's programs or source, so a test may skip for this reason even under TROUPE_REQUIRE_TOOLS. */
export const missingGitOps = 'TROUPE_GITOPS_BIN or TROUPE_GITOPS_SOURCE is not set: see test/oracle/gitops/README.md'
