//! Services that leak a resource whenever a client goes away.
