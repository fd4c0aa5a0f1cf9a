using DuplicateRegistrations.Processes;

namespace DuplicateRegistrations.Registrations;

/// <summary>Describes the clients that disconnect before they read the response, and then retry with the same idempotency key.</summary>
/// <param name="Clients">The number of clients.</param>
/// <param name="Lost">The number of clients that received no response to the first request.</param>
/// <param name="Registered">The number of clients that eventually received 201 with the ID of their only row.</param>
internal sealed record LostResponseResult(int Clients, int Lost, int Registered)
{
    private const int MaxClients = 20;

    /// <param name="site">The servers. A client sends its retry to the next server.</param>
    /// <param name="client">Sends the requests.</param>
    /// <param name="clients">The number of clients, which is capped at 20.</param>
    /// <param name="cancellationToken">Stops the run.</param>
    public static async Task<LostResponseResult> RunAsync(RegistrationSite site, RegistrationClient client, int clients, CancellationToken cancellationToken)
    {
        var result = new LostResponseResult(Math.Min(clients, MaxClients), Lost: 0, Registered: 0);
        for (var number = 0; number < result.Clients; number++)
        {
            var name = $"disconnected-{number}";
            var key = Guid.NewGuid();
            var api = site.Apis[number % site.Apis.Count];
            var nextApi = site.Apis[(number + 1) % site.Apis.Count];
            var receivedResponse = await client.TryRegisterAsync(api, name, key, RegistrationSite.ThinkTime / 2, cancellationToken);
            if (!receivedResponse)
                result = result with { Lost = result.Lost + 1 };

            var id = await client.RetryRegistrationAsync(nextApi, name, key, cancellationToken);
            var rows = await client.GetRowsAsync(api, name, cancellationToken);
            if (rows is [var row] && row.Id == id)
                result = result with { Registered = result.Registered + 1 };
        }

        return result;
    }
}
