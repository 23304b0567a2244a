//! The small text files of a data folder: `store`, `seats`, `placement` and `incarnation`.
//!
//! The first three have this format, and are replaced as a whole:
//!
//! ```text
//! likewise store
//! format 2
//! id 000102030405060708090a0b0c0d0e0f
//! node likes-0
//! crc32c 0c3f9a51        of all bytes before this line
//! ```

use std::io;

use likewise_state::hex;

use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError};
use crate::store::StoreId;

/// One of the small files.
pub(crate) struct SmallFile {
    pub(crate) name: &'static str,
    /// The version that this release writes. It reads all up to this one.
    pub(crate) format: u32,
    /// The largest size in bytes. A larger file is damaged.
    pub(crate) bytes_max: u64,
    /// What an operator can do if the file is damaged.
    pub(crate) remedy: &'static str,
}

impl SmallFile {
    /// The content of the file, or `None` if it doesn't exist.
    pub(crate) fn read<D: Disk>(&self, disk: &D) -> Result<Option<Vec<u8>>, JournalError> {
        let failed = |error| JournalError::failed("read", self.name, error);
        let file = match disk.open(self.name) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(failed)?,
        };
        let size = file.size().map_err(failed)?;
        if size > self.bytes_max {
            return Err(self.corrupt(Corruption::Length(size)));
        }
        let mut bytes = vec![0; size as usize];
        file.read_at(0, &mut bytes).map_err(failed)?;
        Ok(Some(bytes))
    }

    /// Replaces the file atomically: after a power cut it has either its old or its new content.
    pub(crate) fn replace<D: Disk>(
        &self,
        disk: &D,
        fields: [(&str, &str); 2],
    ) -> Result<(), JournalError> {
        let temporary = format!("{}.tmp", self.name);
        let write = || {
            let mut file = disk.create(&temporary)?;
            file.write_at(0, self.encode(self.format, fields).as_bytes())?;
            file.sync()?;
            disk.rename(&temporary, self.name)?;
            disk.sync_folder()
        };
        write().map_err(|error| JournalError::failed("write", self.name, error))
    }

    /// Replaces the file by bytes that mean nothing to the journal, as hexadecimal digits.
    pub(crate) fn write_opaque<D: Disk>(
        &self,
        disk: &D,
        store: StoreId,
        bytes: &[u8],
    ) -> Result<(), JournalError> {
        self.replace(disk, [("store", &store.to_string()), ("kept", &hex::encode(bytes))])
    }

    /// These bytes, or `None` if the file doesn't exist.
    pub(crate) fn read_opaque<D: Disk>(
        &self,
        disk: &D,
        store: StoreId,
    ) -> Result<Option<Vec<u8>>, JournalError> {
        let Some(bytes) = self.read(disk)? else { return Ok(None) };
        let (_, [of_store, digits]) = self.decode(&bytes, ["store", "kept"])?;
        if of_store != store.to_string() {
            return Err(self.corrupt(Corruption::Field("store")));
        }
        let byte = |at: usize| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
        let kept: Option<Vec<u8>> = (0..digits.len()).step_by(2).map(byte).collect();
        kept.map(Some).ok_or_else(|| self.corrupt(Corruption::Field("kept")))
    }

    fn encode(&self, format: u32, fields: [(&str, &str); 2]) -> String {
        let [(first, first_value), (second, second_value)] = fields;
        let body = format!(
            "likewise {}\nformat {format}\n{first} {first_value}\n{second} {second_value}\n",
            self.name
        );
        format!("{body}crc32c {:08x}\n", crc32c::crc32c(body.as_bytes()))
    }

    /// The version, and the values of the two fields with these names.
    pub(crate) fn decode<'a>(
        &self,
        bytes: &'a [u8],
        [first, second]: [&'static str; 2],
    ) -> Result<(u32, [&'a str; 2]), JournalError> {
        let text = std::str::from_utf8(bytes).map_err(|_| self.corrupt(Corruption::Checksum))?;
        let mut lines = text.lines();
        let mut field = |name: &'static str| {
            let value = lines.next().and_then(|line| line.strip_prefix(name)?.strip_prefix(' '));
            value.ok_or_else(|| self.corrupt(Corruption::Field(name)))
        };
        if field("likewise")? != self.name {
            return Err(self.corrupt(Corruption::Field("likewise")));
        }
        // The version is checked before the checksum, so that a later format can change everything after it.
        let format = field("format")?.parse();
        let found = format.map_err(|_| self.corrupt(Corruption::Field("format")))?;
        if found > self.format {
            let file = self.name.to_owned();
            return Err(JournalError::NewerFormat { file, found, known: self.format });
        }
        let values = [field(first)?, field(second)?];
        // Comparing with the encoded values checks every byte, including the checksum.
        if text == self.encode(found, [(first, values[0]), (second, values[1])]) {
            Ok((found, values))
        } else {
            Err(self.corrupt(Corruption::Checksum))
        }
    }

    pub(crate) fn corrupt(&self, found: Corruption) -> JournalError {
        JournalError::corrupt(self.name, 0, found, self.remedy)
    }
}
