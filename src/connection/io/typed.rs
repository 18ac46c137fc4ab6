//! Adds the type of a response to the result of a future.

use core::pin::Pin;
use core::task::{Context, Poll};

pin_project_lite::pin_project! {
    /// The future of a method of [`AsyncConnection`](super::AsyncConnection). Its output is a `T`.
    ///
    /// It is `Send` if the transport and the arguments of the method are.
    // To check if an `async` block is `Send`, the compiler forgets all lifetimes in it. It then cannot resolve a type such
    // as `<Q as Request<'a>>::Response`, and reports that the implementation of `Request` "is not general enough". So no
    // `async fn` may mention such a type. `F` does the work without it, and `T` is resolved where the method is called.
    #[must_use = "futures do nothing unless you `.await` or poll them"]
    pub struct Typed<F: Future, T> {
        #[pin]
        future: F,
        finish: fn(F::Output) -> T,
    }
}

impl<F: Future, T> Typed<F, T> {
    pub(super) const fn new(future: F, finish: fn(F::Output) -> T) -> Self {
        Self { future, finish }
    }
}

impl<F: Future, T> Future for Typed<F, T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let this = self.project();
        this.future.poll(context).map(*this.finish)
    }
}
