import * as millrace from 'millrace'
import { busyMember } from './busy-member.cjs'

busyMember(millrace)
