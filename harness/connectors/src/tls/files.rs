//! The files in the folder of a run's TLS.

/// The certificate of the authority, as a bundle in PEM.
pub const AUTHORITY: &str = "authority.pem";

/// The same as a trust store of Java.
pub const AUTHORITY_FOR_JAVA: &str = "authority.jks";

/// The certificate of all stand-ins, and its private key.
pub const CERTIFICATE: &str = "certificate.der";
pub const KEY: &str = "key.der";

/// The folder with the secrets of each connection.
pub const SECRETS: &str = "secrets";

/// It exists once a program has refused the certificate.
pub const DISTRUSTED: &str = "distrusted";

/// The folder that has a file for each stand-in whose clients have so far all left without a request.
pub const UNUSED: &str = "unused";
