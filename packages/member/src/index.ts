export { assignors } from './assignor/assignors.ts'
export type { AssignorName } from './assignor/assignors.ts'
export type { MemberConfig } from './config.ts'
export type {
  Callback,
  Ending,
  MemberEffect,
  MemberIdentity,
  MemberNotice,
  MemberRequest,
  Problem,
} from './effect.ts'
export type { CommitPoint, EpochStart, MemberEvent, Progress, TopicState } from './event.ts'
export { Member } from './member.ts'
export type { MemberStatus, MemberWait } from './member.ts'
