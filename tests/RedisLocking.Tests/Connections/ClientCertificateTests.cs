using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests a Redis server that has a certificate from a private CA and requires client certificates.</summary>
[Tier.System]
public sealed class ClientCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-ca-").FullName;
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_callback_sets_the_authority_and_the_certificate_and_both_are_needed()
    {
        using var authority = MakeAuthority();
        Issue(authority, "redis");
        Issue(authority, "client");
        var port = await FreePortAsync();
        await using var server = await RedisServer.StartAsync(new RedisServerOptions
        {
            ExtraArguments = ["--tls-port", $"{port}", "--tls-cert-file", In("redis.crt"), "--tls-key-file",
                In("redis.key"), "--tls-ca-cert-file", In("ca.crt"), "--tls-auth-clients", "yes"],
        });
        using var certificate = X509Certificate2.CreateFromPemFile(In("client.crt"), In("client.key"));

        await using var both = Open(Clients.LongDeadline, Trust, Identify);
        await both.LockAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await server.OurConnectionsAsync()).Any(line => !line.Contains(" sub=0 ", StringComparison.Ordinal)), "messages arrive too");

        await using var untrusting = Open(TimeSpan.FromMilliseconds(500), Identify);
        await untrusting.UntilRefusedAsync("the TLS handshake with Redis failed");
        await using var anonymous = Open(TimeSpan.FromMilliseconds(500), Trust);
        (await anonymous.CanLockAsync()).ShouldBeFalse();

        void Trust(ConfigurationOptions client) => client.TrustIssuer(In("ca.crt"));
        void Identify(ConfigurationOptions client) => client.CertificateSelection += (_, _, _, _, _) => certificate;

        RedisLockProvider Open(TimeSpan deadline, params Action<ConfigurationOptions>[] steps) => Providers.Open(
            $"127.0.0.1:{port},ssl=true,sslHost=localhost",
            options =>
                (options.OperationDeadline, options.ConfigureClient) = (deadline, Clients.Configuring(client => Array.ForEach(steps, step => step(client)))));
    }

    private static async Task<int> FreePortAsync()
    {
        await using var placeholder = TcpProxy.Start(serverPort: 0);
        return placeholder.Port;
    }

    private string In(string name) => Path.Combine(_folder, name);

    private X509Certificate2 MakeAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Private CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        var authority = request.CreateSelfSigned(_now.AddDays(-2), _now.AddDays(2));
        File.WriteAllText(In("ca.crt"), authority.ExportCertificatePem());
        return authority;
    }

    private void Issue(X509Certificate2 authority, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(authority, _now.AddDays(-1), _now.AddDays(1), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(In($"{name}.crt"), issued.ExportCertificatePem());
        File.WriteAllText(In($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }
}
