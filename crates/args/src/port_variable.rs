//! Addresses such as `0.0.0.0:$PORT`. Many hosts name the port in a variable, and the image has no shell to expand it.

/// The address with the value of an environment variable in place of a final `:$NAME` or `:${NAME}`. Any other address
/// stays as it is.
///
/// # Errors
/// The remedy, if the variable is not set or holds no port.
pub fn expanded(address: &str) -> Result<String, String> {
    let Some((host, name)) = address.rsplit_once(":$") else { return Ok(address.to_owned()) };
    let name = name.strip_prefix('{').and_then(|name| name.strip_suffix('}')).unwrap_or(name);
    let Ok(value) = std::env::var(name) else {
        return Err(format!(
            "the variable {name} is not set; set it, or write the port as a number"
        ));
    };
    match value.trim().parse::<u16>() {
        Ok(port) => Ok(format!("{host}:{port}")),
        Err(_) => Err(format!("the variable {name} is {value:?}; set it to a port, such as 8080")),
    }
}
