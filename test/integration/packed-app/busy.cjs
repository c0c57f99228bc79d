require('./busy-member.cjs').busyMember(require('millrace'))
