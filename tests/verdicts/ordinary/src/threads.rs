//! Services whose threads race, spin or hang.
