/** Command paths, such as 'chaos run'. The tables of help, aliases and warnings use them as keys. */
import type { Command } from 'commander'

export const pathOf = (command: Command): string => (command.parent ? `${pathOf(command.parent)} ${command.name()}`.trim() : '')

export const withDescendants = (command: Command): Command[] => [command, ...command.commands.flatMap(withDescendants)]
