//! Powers of large numbers modulo an odd one, by Montgomery's multiplication.
//!
//! A crate for large numbers would lengthen the first build by seconds, for this one function.
//!
//! A number is a list of 64-bit words, the lowest first, and all have as many words as the modulus.
//! With R for 2 to the power of that many bits, `product` divides by R, which needs no long division.
//! So factors are multiplied by R first, and the result is divided by it last.

/// `base` to the power of `exponent`, modulo `modulus`. All are big-endian, and the result is as long
/// as the modulus. That must be odd, and larger than the base.
pub fn power(base: &[u8], exponent: &[u8], modulus: &[u8]) -> Vec<u8> {
    let length = modulus.len().div_ceil(8);
    let ring = Ring::new(words(modulus, length));
    let one = words(&[1], length);
    let base = ring.times_r(words(base, length));
    let mut result = ring.times_r(one.clone());
    for byte in exponent {
        for bit in (0..8).rev() {
            result = ring.product(&result, &result);
            if (byte >> bit) & 1 == 1 {
                result = ring.product(&result, &base);
            }
        }
    }
    let result = ring.product(&result, &one);
    let mut bytes: Vec<u8> = result.iter().rev().flat_map(|word| word.to_be_bytes()).collect();
    bytes.split_off(bytes.len() - modulus.len())
}

fn words(big_endian: &[u8], length: usize) -> Vec<u64> {
    let mut words = vec![0; length];
    for (place, byte) in big_endian.iter().rev().enumerate() {
        words[place / 8] |= u64::from(*byte) << (8 * (place % 8));
    }
    words
}

struct Ring {
    modulus: Vec<u64>,
    /// Its product with the lowest word of the modulus is -1, modulo 2^64.
    negated_inverse: u64,
}

impl Ring {
    fn new(modulus: Vec<u64>) -> Ring {
        // Each step of Newton's method doubles the number of correct bits.
        let mut inverse = 1u64;
        for _ in 0..6 {
            inverse = inverse.wrapping_mul(2u64.wrapping_sub(modulus[0].wrapping_mul(inverse)));
        }
        Ring { modulus, negated_inverse: inverse.wrapping_neg() }
    }

    fn times_r(&self, mut number: Vec<u64>) -> Vec<u64> {
        for _ in 0..64 * self.modulus.len() {
            let mut carry = 0;
            for word in &mut number {
                let highest_bit = *word >> 63;
                *word = (*word << 1) | carry;
                carry = highest_bit;
            }
            self.reduce(&mut number, carry != 0);
        }
        number
    }

    /// The product of two numbers, divided by R.
    fn product(&self, left: &[u64], right: &[u64]) -> Vec<u64> {
        let length = self.modulus.len();
        let mut sum = vec![0; 2 * length + 1];
        for (place, word) in left.iter().enumerate() {
            add_multiple(&mut sum[place..], right, *word);
            // This multiple of the modulus makes one more of the low words zero.
            let factor = sum[place].wrapping_mul(self.negated_inverse);
            add_multiple(&mut sum[place..], &self.modulus, factor);
        }
        let mut quotient = sum[length..2 * length].to_vec();
        self.reduce(&mut quotient, sum[2 * length] != 0);
        quotient
    }

    /// Brings a number that is less than twice the modulus below it. `has_overflowed` stands for a
    /// bit above its highest word.
    fn reduce(&self, number: &mut [u64], has_overflowed: bool) {
        if !has_overflowed && number.iter().rev().lt(self.modulus.iter().rev()) {
            return;
        }
        let mut borrow = 0;
        for (word, subtracted) in number.iter_mut().zip(&self.modulus) {
            let difference = i128::from(*word) - i128::from(*subtracted) - borrow;
            *word = difference as u64;
            borrow = i128::from(difference < 0);
        }
    }
}

/// Adds `number` times `factor` to `sum`, which has room for the result.
fn add_multiple(sum: &mut [u64], number: &[u64], factor: u64) {
    let mut carry = 0;
    for (place, word) in sum.iter_mut().enumerate() {
        match number.get(place) {
            Some(part) => carry += u128::from(*part) * u128::from(factor),
            None if carry == 0 => return,
            None => {}
        }
        carry += u128::from(*word);
        *word = carry as u64;
        carry >>= 64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_powers_are_those_of_plain_arithmetic() {
        for modulus in [3, 1_000_003, u64::MAX - 58, u64::MAX] {
            for base in [0, 1, 2, modulus / 3, modulus - 1] {
                let mut expected = 1;
                for exponent in 0..20 {
                    let found = power(&base.to_be_bytes(), &[exponent], &modulus.to_be_bytes());
                    assert_eq!(found, (expected as u64).to_be_bytes());
                    expected = expected * u128::from(base) % u128::from(modulus);
                }
            }
        }
    }

    #[test]
    fn fermats_theorem_holds_for_a_prime_of_nine_words() {
        // This is 2^521 - 1.
        let prime = [&[1][..], &[0xff; 65]].concat();
        let base = [&[0][..], &[0xa7; 65]].concat();
        assert_eq!(power(&base, &prime, &prime), base);
    }
}
