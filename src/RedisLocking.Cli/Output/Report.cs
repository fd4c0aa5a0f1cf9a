using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Spectre.Console;

namespace RedisLocking.Cli.Output;

/// <summary>Writes the output of a command: as text, or with <c>--json</c> as one line of JSON for each result.</summary>
/// <param name="json">Whether to write JSON.</param>
/// <param name="output">The writer for results.</param>
/// <param name="error">The writer for errors, events and notes.</param>
internal sealed class Report(bool json, TextWriter output, TextWriter error)
{
    public bool IsJson => json;

    /// <summary>Gets a value indicating whether the output is text on a terminal. Tables and colors are used only then.</summary>
    public bool IsInteractive => !json && !Console.IsOutputRedirected;

    public TextWriter Output => output;

    /// <summary>Runs an operation. On a terminal, a spinner with the given status is shown until the operation completes.</summary>
    public Task<T> RunWithStatusAsync<T>(string status, Func<Task<T>> operation) =>
        IsInteractive ? AnsiConsole.Status().StartAsync(status, _ => operation()) : operation();

    /// <summary>Writes a result: the value as JSON, or the text.</summary>
    public void WriteResult<T>(T value, JsonTypeInfo<T> type, Func<string> text) => output.WriteLine(json ? Serialize(value, type, output) : text());

    /// <summary>Writes a result as JSON, for a command that writes its text output itself.</summary>
    public void WriteJson<T>(T value, JsonTypeInfo<T> type) => output.WriteLine(Serialize(value, type, output));

    /// <summary>
    /// Writes a JSON event to standard error, because the child process uses standard output. Without <c>--json</c>, the JSON code isn't even loaded,
    /// because loading it takes as long as a handoff between two machines.
    /// </summary>
    public void WriteEvent<T>(T value, Func<JsonTypeInfo<T>> type)
    {
        if (json)
            error.WriteLine(Serialize(value, type(), error));
    }

    /// <summary>Writes a note to standard error. With <c>--json</c>, the note is omitted, so that redislock writes only JSON there.</summary>
    public void WriteNote(string text)
    {
        if (!json)
            error.WriteLine($"redislock: {LibraryMessages.UseCommandLineNames(text)}");
    }

    /// <summary>Writes an error.</summary>
    /// <returns>The exit code.</returns>
    public int Fail(Failure failure)
    {
        failure = failure with { Message = LibraryMessages.UseCommandLineNames(failure.Message) };
        error.WriteLine(json ? Serialize(failure, FailureJson.Default.Failure, error) : $"redislock: {failure.SingleLineMessage}");
        return failure.ExitCode;
    }

    private static string Serialize<T>(T value, JsonTypeInfo<T> type, TextWriter destination)
    {
        var bytes = new ArrayBufferWriter<byte>();
        // The output isn't embedded in HTML, so characters such as apostrophes don't need to be escaped.
        using (var writer = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            JsonSerializer.Serialize(writer, value, type);

        // Programs read JSON as UTF-8. If the console has another code page, which is the default on Windows, only ASCII is encoded in the same way.
        var text = Encoding.UTF8.GetString(bytes.WrittenSpan);
        return destination.Encoding.CodePage == Encoding.UTF8.CodePage ? text : string.Concat(text.Select(EscapeIfNotAscii));
    }

    private static string EscapeIfNotAscii(char character) =>
        char.IsAscii(character) ? character.ToString() : string.Create(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}");
}
