import { permissionArea, Permissions } from '@millrace/net'

/** The permissions of a cluster without security, which neither read metadata nor log. */
export const OPEN_PERMISSIONS = new Permissions({
  env: null as never,
  listener: 'broker',
  config: permissionArea.defaults,
  security: undefined,
  image: () => null,
})
