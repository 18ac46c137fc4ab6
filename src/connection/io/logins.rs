//! The methods with which both types of connections authenticate with SASL.

use super::Result;
use crate::connection::{Accepted, BufferedSession, Turn, login};
#[cfg(doc)]
use crate::error::SessionFault;
use crate::schema::ApiKey;
use crate::session::sasl::Mechanism;

/// Defines the methods. `[async]` and `[.await]` are empty for the type that blocks.
macro_rules! logins {
    ($name:ident over $io:ident, [$($async:ident)?], [$($await:tt)*], mechanism = $mechanism:ty) => {
        impl<T: $io::Read + $io::Write, const N: usize> crate::$name<'_, T, N> {
            /// Authenticates with SASL. Call it first on each connection if the broker requires SASL.
            ///
            /// If the broker limits the [lifetime](Accepted::session_lifetime_ms) of SASL sessions, call `login` again
            /// before the session expires. Receive all outstanding responses first, since `login` discards them.
            ///
            /// # Errors
            /// - [`SessionFault::Refused`] if the broker refuses the authentication, for
            ///   example because of a wrong password. [`BufferedSession::refusal`] returns what it says.
            /// - [`SessionFault::Authentication`] if the broker cannot prove
            ///   that it knows the password, or breaks the rules of the mechanism.
            /// - The errors of [`receive`](Self::receive) if a response is malformed.
            ///
            /// Once SASL has begun, an error, a timeout or a cancellation closes the connection.
            #[doc(alias("SASL", "authenticate"))]
            pub $($async)? fn login(&mut self, mechanism: $mechanism) -> Result<Accepted, T::Error> {
                if self.session.versions_of(ApiKey::SASL_HANDSHAKE).is_none() {
                    self.negotiate()$($await)*?;
                }
                self.authenticate(|state, session| state.step(mechanism, session))$($await)*
            }

            /// Authenticates as [`login`](Self::login) does, but without asking the broker for its versions. In a program
            /// that uses [`send_pinned`](Self::send_pinned), this saves a round trip and flash.
            ///
            /// It sends version 1 of SaslHandshake and SaslAuthenticate, which Kafka 2.2 and newer have.
            ///
            /// # Errors
            /// The errors of [`login`](Self::login). A broker that lacks these versions closes the connection.
            pub $($async)? fn login_pinned(&mut self, mechanism: $mechanism) -> Result<Accepted, T::Error> {
                self.authenticate(|state, session| state.step_pinned(mechanism, session))$($await)*
            }

            $($async)? fn authenticate(
                &mut self,
                mut step: impl FnMut(&mut login::State, &mut BufferedSession<'_, N>) -> crate::Result<Turn<Accepted>>,
            ) -> Result<Accepted, T::Error> {
                /// Cleans up at the end of a login, also if it is cancelled.
                struct Guard<'c, 'b, T, const N: usize> {
                    kafka: &'c mut crate::$name<'b, T, N>,
                    is_accepted: bool,
                }

                impl<T, const N: usize> Drop for Guard<'_, '_, T, N> {
                    fn drop(&mut self) {
                        // The buffer may contain the password.
                        self.kafka.session.unsent.whole().fill(0);
                        if !self.is_accepted {
                            self.kafka.session.close();
                        }
                    }
                }

                let (mut guard, mut state) = (Guard { kafka: self, is_accepted: false }, login::State::Propose);
                let accepted = guard.kafka.converse(|session| step(&mut state, session))$($await)*;
                guard.is_accepted = accepted.is_ok();
                accepted
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
logins!(Connection over embedded_io, [], [], mechanism = &mut dyn Mechanism);
#[cfg(feature = "embedded-io-async")]
logins!(AsyncConnection over embedded_io_async, [async], [.await], mechanism = &mut (impl Mechanism + ?Sized));
