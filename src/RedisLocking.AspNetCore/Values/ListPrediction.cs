using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines which elements of a request's lists are locked before model binding. The other elements are locked afterward.</summary>
/// <remarks>
/// After model binding, a request can wait only for names that sort after the names that it holds. A wrong prediction could therefore prevent a wait, so
/// an element that a model might change is locked early only if the request couldn't wait for it later.
/// </remarks>
internal static class ListPrediction
{
    /// <summary>Adds the list parameters to <paramref name="values"/>, and returns the names to lock before model binding.</summary>
    /// <inheritdoc cref="LockNameReader.PredictNames" path="/exception"/>
    public static RequestNames? PredictNamesWithLists(this LockNameReader reader, HttpContext context, RequestValues values, TimeSpan wait)
    {
        // A list can't be read as a single value, so a request without a read failure has none.
        if (values.FirstReadFailure is null)
            return reader.PredictNames(values);

        ReadLists(reader, context, values, static value => value.IsListParameter);
        var names = reader.PredictNames(values);
        if (names is { All.Count: > 0 } && wait != TimeSpan.Zero)
            AddPrecedingElements(reader, context, values, names);
        return names;
    }

    private static void AddPrecedingElements(LockNameReader reader, HttpContext context, RequestValues values, RequestNames names)
    {
        var copy = values with { ByTemplate = Array.ConvertAll(values.ByTemplate, static templateValues => templateValues.ToArray()) };
        ReadLists(reader, context, copy, static value => !value.IsListParameter);
        var predicted = reader.PredictNames(copy)?.Current ?? [];
        var preceding = predicted
            .Except(names.All)
            .Where(name => names.All.Any(other => NameOrder.Compare(name.Value, other.Value) < 0))
            .ToList();
        foreach (var name in preceding)
            names.Add(name);
    }

    private static void ReadLists(LockNameReader reader, HttpContext context, RequestValues values, Func<RequestValue, bool> isIncluded)
    {
        foreach (var (template, templateValues) in reader.Templates.Zip(values.ByTemplate))
        {
            for (var index = 0; index < templateValues.Length; index++)
            {
                if (templateValues[index].ReadFailure is null || !isIncluded(template.Values[index]))
                    continue;

                var elements = template.Values[index].PredictElements(context, values.Body);
                if (elements.Length > 0)
                    templateValues[index] = PlaceholderValue.FromList(template.Values[index].Placeholder.Text, elements);
            }
        }
    }
}
