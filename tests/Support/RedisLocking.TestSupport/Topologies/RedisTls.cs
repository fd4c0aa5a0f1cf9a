using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RedisLocking.TestSupport;

/// <summary>
/// Runs a server that accepts TLS on a separate port with an untrusted, self-signed certificate. Test helpers still use the unencrypted port.
/// </summary>
public sealed class RedisTls : IAsyncDisposable
{
    private readonly string _folder;

    private RedisTls(RedisServer server, X509Certificate2 certificate, int port, string folder)
    {
        Server = server;
        Certificate = certificate;
        Port = port;
        _folder = folder;
    }

    /// <summary>Gets the server.</summary>
    public RedisServer Server { get; }

    /// <summary>Gets the server certificate, which clients must be configured to trust.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Gets the TLS port.</summary>
    public int Port { get; }

    /// <summary>Gets a StackExchange.Redis connection string for the TLS port.</summary>
    public string ConnectionString => $"127.0.0.1:{Port.ToString(CultureInfo.InvariantCulture)},ssl=true,sslHost=localhost";

    /// <summary>Starts a server and waits until it responds.</summary>
    public static async Task<RedisTls> StartAsync()
    {
        var folder = Directory.CreateTempSubdirectory("redis-locking-tls-").FullName;
        try
        {
            var certificate = Path.Combine(folder, "redis.crt");
            var key = Path.Combine(folder, "redis.key");
            var selfSigned = CreateCertificate(certificate, key);
            var port = LoopbackPort.Pick();
            var server = await RedisServer.StartAsync(new RedisServerOptions
            {
                ExtraArguments =
                [
                    "--tls-port", port.ToString(CultureInfo.InvariantCulture), "--tls-cert-file", certificate, "--tls-key-file", key,
                    "--tls-ca-cert-file", certificate, "--tls-auth-clients", "no",
                ],
            });
            return new RedisTls(server, selfSigned, port, folder);
        }
        catch
        {
            Directory.Delete(folder, recursive: true);
            throw;
        }
    }

    /// <summary>Stops the server and deletes its private key.</summary>
    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Certificate.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static X509Certificate2 CreateCertificate(string certificateFile, string keyFile)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        // Clients require these extensions to accept the certificate as a certificate authority.
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        var identifier = new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false);
        request.CertificateExtensions.Add(identifier);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));
        using var selfSigned = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(certificateFile, selfSigned.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
        return X509CertificateLoader.LoadCertificate(selfSigned.Export(X509ContentType.Cert));
    }
}
