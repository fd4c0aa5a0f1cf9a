namespace RedisLocking.ExactlyOnce.Tests.Wallets;

internal static class WalletClients
{
    public static HttpClient SignIn(this HttpClient client, string tenant, string user)
    {
        client.DefaultRequestHeaders.Add("Tenant", tenant);
        client.DefaultRequestHeaders.Add("User", user);
        return client;
    }
}
