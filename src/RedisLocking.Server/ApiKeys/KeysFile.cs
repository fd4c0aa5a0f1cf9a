using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;
using RedisLocking.Server.Settings;
using RedisLocking.Settings;

namespace RedisLocking.Server.ApiKeys;

/// <summary>
/// Represents the contents of an API key file. The file is parsed like the <c>Service</c> section, and can be UTF-8 or any encoding with a byte-order mark.
/// </summary>
/// <param name="Keys">The keys.</param>
/// <param name="Error">The error that prevents the keys from being used, or null if the file is valid.</param>
/// <param name="Text">The text of the file, or null if the file is invalid or couldn't be read.</param>
internal sealed record KeysFile(IReadOnlyList<ApiKeyOptions> Keys, string? Error, string? Text = null)
{
    private static readonly SettingDefinition[] KnownSettings = [AccessOptions.KeysSetting];

    public static KeysFile Read(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return FromError($"The file cannot be read: {failure.Message}");
        }
    }

    public static KeysFile Parse(string text)
    {
        // Decoding replaces invalid UTF-8 bytes with U+FFFD.
        var invalidIndex = text.IndexOf('\uFFFD', StringComparison.Ordinal);
        if (invalidIndex >= 0)
        {
            var line = text.AsSpan(0, invalidIndex).Count('\n') + 1;
            return FromError($"The file is not UTF-8 at line {line}. Save it as UTF-8 instead of ANSI or Windows-1252.");
        }

        var json = Encoding.UTF8.GetBytes(text);
        IConfiguration configuration;
        try
        {
            configuration = new ConfigurationBuilder().Add(new JsonStreamConfigurationSource { Stream = new MemoryStream(json) }).Build();
        }
        catch (JsonException syntaxError)
        {
            // The parser's message can quote the file, including keys, and this error is logged and returned by the API.
            return FromError($"The file is not valid JSON at line {syntaxError.LineNumber + 1}, byte {syntaxError.BytePositionInLine + 1}.");
        }
        catch (FormatException duplicateKey)
        {
            return FromError(duplicateKey.Message);
        }

        var reader = new SettingsReader();
        reader.Read(configuration, KnownSettings);
        if (reader.Errors is [var first, ..])
            return FromError(first);
        var section = configuration.GetSection(AccessOptions.KeysSetting.Name);
        return section.Exists() ? new KeysFile(ApiKeyOptions.ReadAll(section), Error: null, text) : FromError("The file has no ApiKeys.");
    }

    private static KeysFile FromError(string error) => new([], error);
}
