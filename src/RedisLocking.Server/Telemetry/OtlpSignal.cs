using System.Globalization;
using Microsoft.Extensions.Options;
using OpenTelemetry.Exporter;

namespace RedisLocking.Server.Telemetry;

/// <summary>
/// Reads the OTLP settings of one signal, which is metrics or traces. A signal-specific variable such as <c>OTEL_EXPORTER_OTLP_TRACES_ENDPOINT</c> takes
/// precedence over the general one, <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>. The exporter reads only the general variables, so this class applies the others.
/// </summary>
/// <param name="signal">The name of the signal in the variables.</param>
/// <param name="configuration">The configuration, with the environment variables.</param>
internal sealed class OtlpSignal(string signal, IConfiguration configuration)
{
    private const string VariablePrefix = "OTEL_EXPORTER_OTLP_";
    private const string Endpoint = "ENDPOINT";

    public bool IsExported => Find(Endpoint) is not null || !string.IsNullOrEmpty(configuration[VariablePrefix + Endpoint]);

    /// <summary>Applies the variables of this signal.</summary>
    /// <exception cref="OptionsValidationException">A variable has an invalid value.</exception>
    public void Configure(OtlpExporterOptions options)
    {
        if (Find(Endpoint) is { } endpoint)
        {
            if (!Uri.TryCreate(endpoint, UriKind.Absolute, out var uri))
                throw CreateInvalidValueException(Endpoint, "an absolute URL");
            options.Endpoint = uri;
        }

        if (Find("HEADERS") is { } headers)
            options.Headers = headers;
        if (Find("TIMEOUT") is { } timeout)
        {
            if (!int.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
                throw CreateInvalidValueException("TIMEOUT", "a number of milliseconds");
            options.TimeoutMilliseconds = milliseconds;
        }

        if (Find("PROTOCOL") is { } protocol)
        {
            options.Protocol = protocol switch
            {
                "grpc" => OtlpExportProtocol.Grpc,
                "http/protobuf" => OtlpExportProtocol.HttpProtobuf,
                _ => throw CreateInvalidValueException("PROTOCOL", "grpc or http/protobuf"),
            };
        }

        if (Find("COMPRESSION") is { } compression)
        {
            options.Compression = compression switch
            {
                "none" => OtlpExportCompression.None,
                "gzip" => OtlpExportCompression.GZip,
                _ => throw CreateInvalidValueException("COMPRESSION", "none or gzip"),
            };
        }
    }

    private string GetVariableName(string setting) => $"{VariablePrefix}{signal}_{setting}";

    private string? Find(string setting) => configuration[GetVariableName(setting)] is { Length: > 0 } value ? value : null;

    private OptionsValidationException CreateInvalidValueException(string setting, string expected) =>
        new(signal, typeof(OtlpExporterOptions), [$"{GetVariableName(setting)} must be {expected}; it is '{Find(setting)}'."]);
}
