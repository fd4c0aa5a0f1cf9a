using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Payments.Simulation;

/// <summary>Settles the pending charges every second, and sends each event to the shop twice, as a real provider sometimes does.</summary>
internal sealed class WebhookSender(SimulatedProvider provider, IServer server, TimeProvider time) : BackgroundService, IHostedLifecycleService
{
    // Completes the deliveries before the web server stops.
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            provider.SettlePendingCharges();
            var events = provider.TakeEvents();
            foreach (var webhook in events.Concat(events))
            {
                var shop = server.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.First();
                using var content = provider.CreateSignedContent(webhook);
                using var response = await http.PostAsync($"{shop}/webhook", content, CancellationToken.None);
            }
        }
    }
}
