//! Orders over gRPC, with tonic. The messages are those of the health protocol, whose code is
//! already generated: an order is a check of the service with its id.

use crate::{Result, WORK};
use tokio::time::sleep;
use tonic::codegen::BoxStream;
use tonic::transport::{Channel, Server};
use tonic::{Request, Response, Status};
use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

type Reply<T> = std::result::Result<Response<T>, Status>;

/// A channel that connects when it is first used, and again after a failure.
pub fn channel(url: &'static str) -> Channel {
    Channel::from_static(url).connect_lazy()
}

pub async fn order(channel: Channel, id: u64) -> Result<()> {
    HealthClient::new(channel).check(HealthCheckRequest { service: id.to_string() }).await?;
    Ok(())
}

/// Forwards each order to the backend, and answers when that has.
pub async fn gateway() -> Result<()> {
    let backend = channel("http://backend:50051");
    serve(move |id| order(backend.clone(), id)).await
}

pub async fn backend(record: impl Fn(u64) + Send + Sync + 'static) -> Result<()> {
    serve(move |id| {
        record(id);
        async {
            sleep(WORK).await;
            Ok(())
        }
    })
    .await
}

async fn serve<H>(handle: H) -> Result<()>
where
    Orders<H>: Health,
{
    let address = "[::]:50051".parse()?;
    Ok(Server::builder().serve(address, HealthServer::new(Orders(handle))).await?)
}

struct Orders<H>(H);

#[tonic::async_trait]
impl<H, F> Health for Orders<H>
where
    H: Fn(u64) -> F + Send + Sync + 'static,
    F: Future<Output = Result<()>> + Send,
{
    type WatchStream = BoxStream<HealthCheckResponse>;

    async fn check(&self, request: Request<HealthCheckRequest>) -> Reply<HealthCheckResponse> {
        let id = request.get_ref().service.parse();
        let id = id.map_err(|_| Status::invalid_argument("an id is a number"))?;
        (self.0)(id).await.map_err(Status::from_error)?;
        Ok(Response::new(HealthCheckResponse::default()))
    }

    async fn watch(&self, _: Request<HealthCheckRequest>) -> Reply<Self::WatchStream> {
        Err(Status::unimplemented("orders cannot be watched"))
    }
}
