using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace RedisLocking.Benchmarks.Reporting;

/// <summary>Prints one line of JSON for each participant in each case.</summary>
internal sealed class JsonReport(TextWriter output) : IReport
{
    // The output isn't embedded in HTML, so it doesn't need HTML escaping.
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public void Begin(string scenario)
    {
    }

    public void Add(Measurement measurement)
    {
        foreach (var result in measurement.Results)
            output.WriteLine(ToLine(measurement, result));
        output.Flush();
    }

    public void End(string scenario, IReadOnlyList<Measurement> measurements)
    {
    }

    private static string ToLine(Measurement measurement, Result result)
    {
        var ratio = measurement.CompareTo(result);
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line, Readable))
        {
            json.WriteStartObject();
            json.WriteString("scenario", measurement.Scenario);
            json.WriteString("case", measurement.Case);
            json.WriteString("measured", result.Participant);
            json.WriteString("unit", measurement.Unit);
            Write(json, "value", result.Value);
            Write(json, "ratio", ratio.OfMedians);
            Write(json, "ratioLow", ratio.Lowest);
            Write(json, "ratioHigh", ratio.Highest);
            foreach (var (name, value) in result.Details)
                Write(json, name, value);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(line.ToArray());
    }

    private static void Write(Utf8JsonWriter json, string name, double value)
    {
        if (double.IsFinite(value))
            json.WriteNumber(name, Math.Round(value, 4));
        else
            json.WriteNull(name);
    }
}
