using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Payments.Charging;
using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Serves the sample's simulated provider over HTTP, so that multiple processes share one ledger.</summary>
internal sealed class ProviderServer : IAsyncDisposable
{
    private readonly SimulatedProvider _provider = new(TimeProvider.System);
    private readonly ConcurrentDictionary<Guid, bool> _responsesToDrop = [];
    private readonly WebApplication _app;

    public ProviderServer()
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        _app = builder.Build();
        _app.MapPost("/charges", ChargeAsync);
        _app.MapGet("/charges", (Guid attemptId) => _provider.FindChargeAsync(attemptId));
    }

    public string Address => _app.Urls.Single();

    public Task StartAsync() => _app.StartAsync();

    public string[] GetChargeIds(Guid orderId) => [.. _provider.GetLedger().Where(entry => entry.Charge.OrderId == orderId).Select(entry => entry.Charge.Id)];

    /// <summary>Makes the next call for the order close its connection after it has created the charge.</summary>
    public void DropNextResponse(Guid orderId) => _responsesToDrop[orderId] = true;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task<Charge> ChargeAsync(ChargeRequest request, HttpContext context)
    {
        var charge = await _provider.ChargeAsync(request);
        var dropsResponse = _responsesToDrop.TryRemove(request.OrderId, out _);
        if (dropsResponse)
            context.Abort();
        return charge;
    }
}
