/** Subcommands of `troupe image`. */
import { type Command, Option } from 'commander'
import { type Run, registeredName } from './arguments.js'

export function addImage(program: Command, run: Run): void {
  const image = program.command('image').description('Manage the container images of a cluster, or those that all clusters share')
  const commands = () => import('../commands/image.js')
  const subcommand = (name: string, description: string) =>
    image
      .command(name)
      .description(description)
      .addOption(new Option('--name <name>', 'Cluster name').env('TROUPE_CLUSTER').argParser(registeredName))
      .option('--shared', 'Use the images that all clusters share, even if a cluster is running')
      .option('--json', 'Print JSON')
  subcommand('pull', 'Download images from their registries')
    .argument('<image...>', 'Image name, with an optional tag or digest')
    .option('-q, --quiet', 'Hide progress')
    .action((images: string[], options) => run(async () => (await commands()).pull(images, options)))
  subcommand('import', 'Add images from "docker save" or OCI archives; pods use them without a registry')
    .argument('<file...>', 'Tar archive, optionally compressed with gzip or zstd, or OCI layout directory; - reads stdin')
    .option('-t, --tag <name>', 'Store the image under this name instead of the names in the archive; a digest in it is verified')
    .option('--trust-digest', 'Accept the digest in --tag even if the archive cannot prove it, as after "docker save"')
    .option('-q, --quiet', 'Hide progress')
    .action((files: string[], options) => run(async () => (await commands()).importArchives(files, options)))
  subcommand('ls', 'List images').action((options) => run(async () => (await commands()).list(options)))
  subcommand('rm', 'Remove tags, and each image with its last tag')
    .argument('<image...>', 'Image name or id')
    .action((images: string[], options) => run(async () => (await commands()).remove(images, options)))
  subcommand('prune', 'Delete untagged images and the leftovers of interrupted pulls')
    .option('-a, --all', 'Delete every image that no container is using and no other cluster has used')
    .action((options) => run(async () => (await commands()).prune(options)))
}
