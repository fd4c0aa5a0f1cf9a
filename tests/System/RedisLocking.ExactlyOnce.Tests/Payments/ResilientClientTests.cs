using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Pays through the standard handlers of Microsoft.Extensions.Http.Resilience, with their default options and real timers.</summary>
[Extended]
public sealed class ResilientClientTests : IAsyncLifetime
{
    private const string Retrying = "retrying";
    private const string Hedging = "hedging";

    private TestShop _shop = null!;
    private ServiceProvider _clients = null!;
    private Guid _orderId;

    public async ValueTask InitializeAsync()
    {
        _shop = await TestShop.StartAsync();
        var product = await _shop.AddProductAsync(stock: 1);
        _orderId = await new Customer(_shop.Http, "ann").OrderAsync(product.Id);

        var services = new ServiceCollection();
        services.ConfigureHttpClientDefaults(client => client
            .ConfigureHttpClient(http => http.BaseAddress = _shop.Http.BaseAddress)
            .ConfigurePrimaryHttpMessageHandler(() => new DisconnectingHandler(_shop.Server.CreateHandler())));
        services.AddHttpClient(Retrying).AddStandardResilienceHandler();
        services.AddHttpClient(Hedging).AddStandardHedgingHandler();
        _clients = services.BuildServiceProvider();
    }

    public async ValueTask DisposeAsync()
    {
        await _clients.DisposeAsync();
        await _shop.DisposeAsync();
    }

    [Theory]
    [InlineData(Retrying, TestCards.Good, HttpStatusCode.OK)]
    [InlineData(Hedging, TestCards.Good, HttpStatusCode.OK)]
    [InlineData(Hedging, TestCards.Declined, HttpStatusCode.PaymentRequired)]
    public async Task Client_receives_the_result_of_a_charge_that_outlasts_its_first_request(string client, string card, HttpStatusCode expected)
    {
        var slowPayment = await Operation.StartAsync(() => PayAsync(client, card, expected), Checkpoint.AfterProviderCall);
        await Eventually.BecomesTrueAsync(() => _shop.HasWaiterAsync(_orderId), "the client's second request waits for the lock");

        await slowPayment.ResumeAsync();
        await PayAsync(client, TestCards.OtherGood, HttpStatusCode.OK);

        await _shop.VerifyOnePaymentAsync();
        _shop.Log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Retrying), InlineData(Hedging)]
    public async Task Client_retries_an_unknown_outcome_and_pays_once(string client)
    {
        await PayAsync(client, TestCards.LostResponse, HttpStatusCode.OK);

        await _shop.VerifyOnePaymentAsync();
    }

    private async Task PayAsync(string client, string card, HttpStatusCode expected)
    {
        using var http = _clients.GetRequiredService<IHttpClientFactory>().CreateClient(client);
        (await new Customer(http, "ann").PayAsync(_orderId, card)).ShouldBe(expected);
    }

    // After a cancellation, TestServer's handler still waits for the application. A client with a socket doesn't.
    private sealed class DisconnectingHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            base.SendAsync(request, cancellationToken).WaitAsync(cancellationToken);
    }
}
