using Microsoft.EntityFrameworkCore;
using RedisLocking;

namespace Wallet.Background;

public sealed class OutboxSender(IServiceScopeFactory scopes, ILogger<OutboxSender> logger) : ILeaderElectedService
{
    public async Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            await SendPendingAsync(cancellationToken);
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }

    private async Task SendPendingAsync(CancellationToken ct)
    {
        await using var scope = scopes.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<WalletDb>();
        foreach (var message in await db.Outbox.OrderBy(message => message.Id).Take(100).ToListAsync(ct))
        {
            // A real application calls its email provider here. The ID lets the provider detect a message that is sent again after a crash.
            logger.LogInformation("Sending message {Id}: {Text}", message.Id, message.Text);
            db.Outbox.Remove(message);
            await db.SaveChangesAsync(ct);
        }
    }
}
