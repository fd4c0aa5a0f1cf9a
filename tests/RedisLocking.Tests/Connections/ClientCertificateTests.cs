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
    public async Task Mutual_TLS_requires_ConfigureClient_to_set_both_the_CA_and_the_client_certificate()
    {
        using var authority = CreateAuthority();
        IssueCertificate(authority, "redis");
        IssueCertificate(authority, "client");
        var port = await GetFreePortAsync();
        await using var server = await RedisServer.StartAsync(new RedisServerOptions
        {
            ExtraArguments = ["--tls-port", $"{port}", "--tls-cert-file", GetPath("redis.crt"), "--tls-key-file",
                GetPath("redis.key"), "--tls-ca-cert-file", GetPath("ca.crt"), "--tls-auth-clients", "yes"],
        });
        using var certificate = X509Certificate2.CreateFromPemFile(GetPath("client.crt"), GetPath("client.key"));

        await using var mutualTls = Open(Clients.LongDeadline, TrustAuthority, UseClientCertificate);
        await mutualTls.AcquireAndReleaseAsync();

        // In CLIENT LIST, "sub" is the number of subscriptions of a connection.
        await Eventually.BecomesTrueAsync(
            async () => (await server.GetLibraryConnectionsAsync()).Any(line => !line.Contains(" sub=0 ", StringComparison.Ordinal)),
            "the Pub/Sub connection is subscribed");

        await using var untrusting = Open(TimeSpan.FromMilliseconds(500), UseClientCertificate);
        await untrusting.UntilUnavailableAsync("the TLS handshake with Redis failed");
        await using var anonymous = Open(TimeSpan.FromMilliseconds(500), TrustAuthority);
        (await anonymous.CanLockAsync()).ShouldBeFalse();

        void TrustAuthority(ConfigurationOptions client) => client.TrustIssuer(GetPath("ca.crt"));
        void UseClientCertificate(ConfigurationOptions client) => client.CertificateSelection += (_, _, _, _, _) => certificate;

        RedisLockProvider Open(TimeSpan deadline, params Action<ConfigurationOptions>[] steps) => Providers.Open(
            $"127.0.0.1:{port},ssl=true,sslHost=localhost",
            options =>
            {
                options.OperationDeadline = deadline;
                options.ConfigureClient = Clients.CreateConfigureCallback(client =>
                {
                    foreach (var step in steps)
                        step(client);
                });
            });
    }

    private static async Task<int> GetFreePortAsync()
    {
        await using var placeholder = TcpProxy.Start(serverPort: 0);
        return placeholder.Port;
    }

    private string GetPath(string name) => Path.Combine(_folder, name);

    private X509Certificate2 CreateAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Private CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        var authority = request.CreateSelfSigned(_now.AddDays(-2), _now.AddDays(2));
        File.WriteAllText(GetPath("ca.crt"), authority.ExportCertificatePem());
        return authority;
    }

    private void IssueCertificate(X509Certificate2 authority, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(authority, _now.AddDays(-1), _now.AddDays(1), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(GetPath($"{name}.crt"), issued.ExportCertificatePem());
        File.WriteAllText(GetPath($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }
}
