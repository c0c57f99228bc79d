/** A login can't succeed. The clients' `logIn` adds the address and makes an `AuthenticationError` of it. */
export class LoginRefusal extends Error {
  override readonly name = 'LoginRefusal'
}
