/** The command table's entry for `millrace group`. */
import type { CommandGroup } from './command-entry.ts'

export const groupCommands: CommandGroup = {
  name: 'group',
  summary: 'inspect consumer and share groups, reset their offsets, delete them',
  examples: ['millrace group describe billing', 'millrace group reset-offsets billing --to earliest'],
  commands: [
    { name: 'list', summary: 'list groups', load: () => import('../commands/group-list.ts') },
    {
      name: 'describe',
      summary: 'show the offsets, lag and members of a group',
      load: () => import('../commands/group-describe.ts'),
    },
    {
      name: 'reset-offsets',
      summary: 'change the offsets that a group continues from',
      load: () => import('../commands/group-reset-offsets.ts'),
    },
    {
      name: 'migrate',
      summary: "translate a group's offsets exactly, after MirrorMaker has copied its topics",
      load: () => import('../commands/group-migrate.ts'),
    },
    {
      name: 'reset',
      summary: "reset a stateful application: delete its state stores and its group's offsets",
      load: () => import('../commands/group-reset.ts'),
    },
    {
      name: 'restore',
      summary: "return a stateful application's state stores and offsets to one backup",
      load: () => import('../commands/group-restore.ts'),
    },
    {
      name: 'alter',
      summary: 'change the configuration of a share group, or of one that uses the consumer protocol',
      load: () => import('../commands/group-alter.ts'),
    },
    {
      name: 'delete-offsets',
      summary: "delete a group's offsets for topics that it no longer reads",
      load: () => import('../commands/group-delete-offsets.ts'),
    },
    {
      name: 'remove-member',
      summary: 'remove static members, so that their partitions move at once',
      load: () => import('../commands/group-remove-member.ts'),
    },
    {
      name: 'delete',
      summary: 'delete groups with their committed offsets',
      load: () => import('../commands/group-delete.ts'),
    },
  ],
}
