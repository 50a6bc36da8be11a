//! The frames of AMQP 0-9-1, and the handshake that opens a connection with one channel.

use crate::brokers::binary::{Decoder, Encoder, malformed};
use crate::login;
use aftermath_core::servers::Server;
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;

/// The ids of a class and of one of its methods.
pub type Method = (i16, i16);

const CONNECTION_START: Method = (10, 10);
const CONNECTION_START_OK: Method = (10, 11);
const CONNECTION_TUNE: Method = (10, 30);
const CONNECTION_TUNE_OK: Method = (10, 31);
const CONNECTION_OPEN: Method = (10, 40);
const CONNECTION_CLOSE: Method = (10, 50);
const CHANNEL_OPEN: Method = (20, 10);
const CHANNEL_CLOSE: Method = (20, 40);
const CONFIRM_SELECT: Method = (85, 10);

const METHOD_FRAME: u8 = 1;
const HEADER_FRAME: u8 = 2;
const BODY_FRAME: u8 = 3;
const FRAME_END: u8 = 0xce;

/// The frame size that this client asks for, which is RabbitMQ's default.
const FRAME_SIZE_MAX: i32 = 128 * 1024;
/// The part of a body that fits into the smallest frame size which a broker may demand.
const BODY_FRAME_SIZE: usize = 4088;

/// Channel 0 is that of the connection itself.
const CHANNEL: i16 = 1;
const BASIC_CLASS: i16 = 60;

/// The longest name of a queue or a header, and the longest message id.
pub const SHORT_STRING_MAX: usize = 255;

pub struct Reply {
    pub method: Method,
    pub arguments: Vec<u8>,
}

pub struct Connection {
    stream: BufReader<TcpStream>,
    /// The port that the broker has announced as the server property `queue_counts_port`.
    pub counts_port: Option<u16>,
}

impl Connection {
    /// Logs in, and opens a channel with publisher confirms. It has no heartbeats, because nothing
    /// would send them between two calls.
    pub fn open(mut stream: TcpStream, server: &Server) -> io::Result<Self> {
        stream.write_all(b"AMQP\0\0\x09\x01")?;
        let mut connection = Connection { stream: BufReader::new(stream), counts_port: None };
        connection.counts_port = counts_port(&connection.expect(CONNECTION_START)?)?;

        // Without this capability, a broker answers a wrong password only by closing the socket.
        let mut capabilities = Encoder::default();
        capabilities.short_string("authentication_failure_close").u8(b't').u8(1);
        let mut properties = Encoder::default();
        properties.short_string("capabilities").u8(b'F').bytes(capabilities.written());
        let credentials = format!("\0{}\0{}", server.user, server.password);
        let mut login = Encoder::default();
        login.bytes(properties.written()).short_string("PLAIN").bytes(credentials.as_bytes());
        connection.send(0, CONNECTION_START_OK, login.short_string("en_US"))?;

        let limits = connection.expect(CONNECTION_TUNE).map_err(with_login_advice)?;
        let mut limits = Decoder::new(&limits);
        let _channels = limits.i16()?;
        let frame_size = match limits.i32()? {
            offered @ 1..FRAME_SIZE_MAX => offered,
            _ => FRAME_SIZE_MAX,
        };
        let mut tuning = Encoder::default();
        connection.send(0, CONNECTION_TUNE_OK, tuning.i16(CHANNEL).i32(frame_size).i16(0))?;

        let virtual_host = if server.database.is_empty() { "/" } else { &server.database };
        let mut opening = Encoder::default();
        connection.send(0, CONNECTION_OPEN, opening.short_string(virtual_host).u8(0).u8(0))?;
        connection.expect(answer_to(CONNECTION_OPEN))?;
        connection.call(CHANNEL_OPEN, Encoder::default().u8(0))?;
        connection.call(CONFIRM_SELECT, Encoder::default().u8(0))?;
        Ok(connection)
    }

    /// Sends a method, and returns the arguments of its `-ok`.
    pub fn call(&mut self, method: Method, arguments: &Encoder) -> io::Result<Vec<u8>> {
        self.request(method, arguments)?;
        self.expect(answer_to(method))
    }

    /// Sends a method that has several possible answers.
    pub fn request(&mut self, method: Method, arguments: &Encoder) -> io::Result<()> {
        self.send(CHANNEL, method, arguments)
    }

    fn send(&mut self, channel: i16, method: Method, arguments: &Encoder) -> io::Result<()> {
        self.stream.get_mut().write_all(method_frame(channel, method, arguments).written())
    }

    /// Sends a method that carries a message.
    pub fn send_content(
        &mut self,
        method: Method,
        arguments: &Encoder,
        properties: &Encoder,
        body: &[u8],
    ) -> io::Result<()> {
        let mut header = Encoder::default();
        header.i16(BASIC_CLASS).i16(0).i64(body.len() as i64).raw(properties.written());
        let mut frames = method_frame(CHANNEL, method, arguments);
        frames.frame(HEADER_FRAME, CHANNEL, header.written());
        for part in body.chunks(BODY_FRAME_SIZE) {
            frames.frame(BODY_FRAME, CHANNEL, part);
        }
        self.stream.get_mut().write_all(frames.written())
    }

    fn expect(&mut self, method: Method) -> io::Result<Vec<u8>> {
        let reply = self.receive()?;
        if reply.method != method {
            return Err(malformed());
        }
        Ok(reply.arguments)
    }

    /// The next method. If it closes the channel or the connection, its reason becomes an error.
    pub fn receive(&mut self) -> io::Result<Reply> {
        let mut payload = self.frame(METHOD_FRAME)?;
        let mut decoder = Decoder::new(&payload);
        let method = (decoder.i16()?, decoder.i16()?);
        if method == CONNECTION_CLOSE || method == CHANNEL_CLOSE {
            let _code = decoder.i16()?;
            let text = format!("the broker answered {}", decoder.short_string()?);
            return Err(io::Error::new(ErrorKind::ConnectionAborted, text));
        }
        Ok(Reply { method, arguments: payload.split_off(4) })
    }

    /// The body of the message that follows a method.
    pub fn receive_body(&mut self) -> io::Result<Vec<u8>> {
        let header = self.frame(HEADER_FRAME)?;
        let mut header = Decoder::new(&header);
        let _class_and_weight = header.take(4)?;
        let size = header.i64()?;
        let mut body = Vec::new();
        while (body.len() as i64) < size {
            body.extend(self.frame(BODY_FRAME)?);
        }
        Ok(body)
    }

    fn frame(&mut self, kind: u8) -> io::Result<Vec<u8>> {
        let mut header = [0; 7];
        self.stream.read_exact(&mut header)?;
        let size = Decoder::new(&header[3..]).i32()?;
        if header[0] != kind || !(0..=FRAME_SIZE_MAX).contains(&size) {
            return Err(malformed());
        }
        let mut payload = vec![0; size as usize + 1];
        self.stream.read_exact(&mut payload)?;
        if payload.pop() != Some(FRAME_END) {
            return Err(malformed());
        }
        Ok(payload)
    }
}

/// Adds what to change, if the broker has refused the user or the password.
fn with_login_advice(error: io::Error) -> io::Error {
    if error.to_string().contains("ACCESS_REFUSED") {
        return io::Error::new(error.kind(), login::refused(error));
    }
    error
}

/// The `-ok` of each method that this client calls has the next id.
fn answer_to((class, method): Method) -> Method {
    (class, method + 1)
}

fn method_frame(channel: i16, (class, method): Method, arguments: &Encoder) -> Encoder {
    let mut payload = Encoder::default();
    payload.i16(class).i16(method).raw(arguments.written());
    let mut frame = Encoder::default();
    frame.frame(METHOD_FRAME, channel, payload.written());
    frame
}

/// Looks for `queue_counts_port` among the server properties in the arguments of `connection.start`.
fn counts_port(start: &[u8]) -> io::Result<Option<u16>> {
    let mut start = Decoder::new(start);
    let _version = start.take(2)?;
    let mut properties = Decoder::new(start.bytes()?);
    while properties.remaining() > 0 {
        let name = properties.short_string()?;
        let value = match properties.u8()? {
            b'V' => properties.take(0)?,
            b't' | b'b' | b'B' => properties.take(1)?,
            b's' | b'u' => properties.take(2)?,
            b'I' | b'i' | b'f' => properties.take(4)?,
            b'D' => properties.take(5)?,
            b'l' | b'd' | b'T' => properties.take(8)?,
            _ => properties.bytes()?,
        };
        if name == "queue_counts_port" {
            return String::from_utf8_lossy(value).parse().map(Some).map_err(|_| malformed());
        }
    }
    Ok(None)
}

impl Encoder {
    /// Writes a text of at most [`SHORT_STRING_MAX`] bytes.
    pub(super) fn short_string(&mut self, text: &str) -> &mut Self {
        self.u8(text.len() as u8).raw(text.as_bytes())
    }

    fn frame(&mut self, kind: u8, channel: i16, payload: &[u8]) {
        self.u8(kind).i16(channel).bytes(payload).u8(FRAME_END);
    }
}

impl Decoder<'_> {
    pub(super) fn short_string(&mut self) -> io::Result<String> {
        let length = self.u8()?;
        Ok(String::from_utf8_lossy(self.take(length.into())?).into_owned())
    }
}
