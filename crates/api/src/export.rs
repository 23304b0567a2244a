//! How a client can tell that an export is complete.
//!
//! A proxy that speaks HTTP/1.0 to the node, as nginx does by default, can't tell the death of the node from the end of
//! the response. So a client can ask for a last line that marks the end.

/// The media type of an export.
pub const PLAIN: &str = "application/x-ndjson";

/// The media type of an export that ends with [`END_MARK`]. A client asks for it with `Accept`, which
/// needs no CORS preflight.
pub const WITH_END_MARK: &str = "application/x-ndjson;end-mark=true";

/// The last line of such an export.
pub const END_MARK: &str = "{\"end\":true}\n";
