//! The few types of ASN.1 that a certificate needs, in DER.

pub const BOOLEAN: u8 = 0x01;
pub const INTEGER: u8 = 0x02;
pub const BIT_STRING: u8 = 0x03;
pub const OCTET_STRING: u8 = 0x04;
pub const OBJECT_ID: u8 = 0x06;
pub const UTF8_STRING: u8 = 0x0c;
pub const UTC_TIME: u8 = 0x17;
pub const GENERALIZED_TIME: u8 = 0x18;
pub const SEQUENCE: u8 = 0x30;
pub const SET: u8 = 0x31;

/// The tag `[number]` of a simple value.
pub const fn field(number: u8) -> u8 {
    0x80 | number
}

/// The tag `[number]` of a value that consists of others.
pub const fn compound_field(number: u8) -> u8 {
    0xa0 | number
}

/// A value with its tag and its length.
pub fn value(tag: u8, contents: &[u8]) -> Vec<u8> {
    let mut encoded = vec![tag];
    if contents.len() < 0x80 {
        encoded.push(contents.len() as u8);
    } else {
        let all_digits = contents.len().to_be_bytes();
        let digits = &all_digits[contents.len().leading_zeros() as usize / 8..];
        encoded.push(0x80 | digits.len() as u8);
        encoded.extend(digits);
    }
    encoded.extend(contents);
    encoded
}

pub fn sequence(items: &[Vec<u8>]) -> Vec<u8> {
    value(SEQUENCE, &items.concat())
}

/// A string of bits that fills its last byte.
pub fn bits(bytes: &[u8]) -> Vec<u8> {
    value(BIT_STRING, &[&[0], bytes].concat())
}

pub fn yes() -> Vec<u8> {
    value(BOOLEAN, &[0xff])
}
