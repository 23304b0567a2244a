//! Sets `cfg(mistakes)`, so that `crates/state/src/lib.rs` exports the macro of `likewise-mistakes`.

#![allow(clippy::print_stdout, reason = "this is how a build script configures cargo")]

fn main() {
    println!("cargo:rustc-cfg=mistakes");
    println!("cargo:rerun-if-changed=build.rs");
}
